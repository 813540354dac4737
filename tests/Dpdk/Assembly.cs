[assembly: AssemblyFixture(typeof(TestPacer))]
