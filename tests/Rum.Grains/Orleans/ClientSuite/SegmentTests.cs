namespace Rum.Grains.Tests.ClientSuite;

/// <summary>The client's tests of segments, with its commands going through an Orleans client.</summary>
public sealed class SegmentTests(OrleansSilo silo) : Client.Tests.SegmentTests(silo);
