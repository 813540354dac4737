namespace Rum.Grains.Tests.Processes;

[CollectionDefinition("three silos")]
public sealed class ThreeSilosCollection : ICollectionFixture<ThreeSilos>;
