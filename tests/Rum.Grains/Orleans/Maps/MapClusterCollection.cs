namespace Rum.Grains.Tests.Maps;

[CollectionDefinition(MapCluster.Collection)]
public sealed class MapClusterCollection : ICollectionFixture<MapCluster>;
