namespace Rum.Grains.Tests.ClientSuite;

/// <summary>The client's tests of publishing, with its commands going through an Orleans client.</summary>
public sealed class PublishTests(OrleansSilo silo) : Client.Tests.PublishTests(silo);
