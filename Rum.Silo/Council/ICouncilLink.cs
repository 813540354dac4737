namespace Rum.Silo.Council;

/// <summary>How a seat's messages reach the silos of the others. Whoever has the turn of the council.</summary>
internal interface ICouncilLink : IDisposable
{
    /// <summary>ip:port of this silo: where answers go.</summary>
    string Own { get; }

    /// <summary>ip:port of silos that may hold any seat: where one is looked for that isn't where it was.</summary>
    IReadOnlyList<string> Silos => [];

    /// <summary>Sends a message to the silo at an ip:port. It may be lost.</summary>
    void Send(string to, ReadOnlySpan<byte> message);
}
