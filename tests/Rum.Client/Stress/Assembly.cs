[assembly: AssemblyFixture(typeof(DefectSwitch))]
