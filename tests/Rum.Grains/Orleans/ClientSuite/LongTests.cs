namespace Rum.Grains.Tests.ClientSuite;

// The client's other tests, which depend less on how commands travel.

[Trait("kind", "long")]
public sealed class PinTests(OrleansSilo silo) : Client.Tests.PinTests(silo);

[Trait("kind", "long")]
public sealed class CollectionTests(OrleansSilo silo) : Client.Tests.CollectionTests(silo);

[Trait("kind", "long")]
public sealed class StallTests(OrleansSilo silo) : Client.Tests.StallTests(silo);

[Trait("kind", "long")]
public sealed class HostingTests(OrleansSilo silo) : Client.Tests.HostingTests(silo);

[Trait("kind", "long")]
public sealed class ProcessTests(OrleansSilo silo) : Client.Tests.ProcessTests(silo);
