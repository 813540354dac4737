using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>A session.</summary>
internal sealed class SessionRecord
{
    public required SessionId Id;
    public required UInt128 Nonce;
    public required string Tenant;
    public required string ClientName;
    public required int LeaseMs;

    /// <summary>Segments that it owns or has open.</summary>
    public SortedSet<ulong> Segments = [];

    /// <summary>The segments that were taken from it and that it has not closed, each with the log index.</summary>
    public SortedDictionary<ulong, ulong> Revoked = [];

    /// <summary>The last request of each slot and its result.</summary>
    public SortedDictionary<uint, (uint Counter, Result Result)> Slots = [];

    /// <summary>For messages. Another tenant learns only its number.</summary>
    public string TitleFor(SessionId asker) =>
        KeyOwner.Of(asker.Value).MaySpeakFor(Id) ? $"{Id} ({UserText.Printable(ClientName)})" : $"{Id}";
}
