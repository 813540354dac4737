// Each test starts silos; side by side they would only wait for one another. And one process has one session.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
[assembly: AssemblyFixture(typeof(Rum.Grains.Tests.OrleansSilo))]
