namespace Rum.Grains.Tests.ClientSuite;

// The client's other tests, which depend less on how commands travel. Only make soak compiles them.

public sealed class PinTests(OrleansSilo silo) : Client.Tests.PinTests(silo);

public sealed class CollectionTests(OrleansSilo silo) : Client.Tests.CollectionTests(silo);

public sealed class StallTests(OrleansSilo silo) : Client.Tests.StallTests(silo);

public sealed class HostingTests(OrleansSilo silo) : Client.Tests.HostingTests(silo);

public sealed class ProcessTests(OrleansSilo silo) : Client.Tests.ProcessTests(silo);
