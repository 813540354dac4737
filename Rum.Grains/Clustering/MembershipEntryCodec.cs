using System.Net;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Grains.Clustering;

/// <summary>Converts between Orleans' membership entries and the council's rows, which are stored in its log.</summary>
internal static class MembershipEntryCodec
{
    private const byte Version = 1;

    /// <summary>Throws <see cref="ArgumentException"/> if the entry does not fit into a row.</summary>
    public static MembershipRow Encode(MembershipEntry entry, ulong tag)
    {
        Span<byte> buffer = stackalloc byte[MembershipRow.EntryMax];
        var to = new SpanWriter(buffer);
        to.U8(Version);
        to.U8((byte)entry.Status);
        to.U16((ushort)entry.ProxyPort);
        to.String(entry.HostName ?? "");
        to.String(entry.SiloName ?? "");
        to.String(entry.RoleName ?? "");
        to.U32((uint)entry.UpdateZone);
        to.U32((uint)entry.FaultZone);
        to.I64(entry.StartTime.Ticks);
        to.U32((uint)(entry.SuspectTimes?.Count ?? 0));
        foreach ((SiloAddress voter, DateTime time) in entry.SuspectTimes ?? [])
        {
            to.String(voter.ToParsableString());
            to.I64(time.Ticks);
        }
        if (to.Overflowed)
        {
            throw new ArgumentException(
                $"The membership entry of {entry.SiloAddress} exceeds {MembershipRow.EntryMax} bytes; shorten the "
                    + "silo's name.",
                nameof(entry)
            );
        }
        return new MembershipRow(
            entry.SiloAddress.ToParsableString(),
            tag,
            GatewayOf(entry),
            entry.IAmAliveTime.Ticks,
            buffer[..to.Length].ToArray()
        );
    }

    /// <summary>Throws <see cref="InvalidDataException"/> for a row that this version cannot read.</summary>
    public static MembershipEntry Decode(MembershipRow row)
    {
        var from = new SpanReader(row.Entry);
        if (from.U8() != Version)
            throw Unreadable(row);
        var entry = new MembershipEntry
        {
            SiloAddress = SiloAddress.FromParsableString(row.Key),
            IAmAliveTime = Utc(row.AliveTicks),
            Status = (SiloStatus)from.U8(),
            ProxyPort = from.U16(),
            HostName = from.String(),
            SiloName = from.String(),
            RoleName = from.String(),
            UpdateZone = (int)from.U32(),
            FaultZone = (int)from.U32(),
            StartTime = Utc(from.I64()),
            SuspectTimes = [],
        };
        for (int left = from.Count(sizeof(ushort) + sizeof(long)); left > 0; left--)
            entry.AddSuspector(SiloAddress.FromParsableString(from.String()), Utc(from.I64()));
        return from.Failed ? throw Unreadable(row) : entry;
    }

    private static string GatewayOf(MembershipEntry entry) =>
        entry is { Status: SiloStatus.Active, ProxyPort: > 0, SiloAddress: { } silo }
            ? SiloAddress
                .New(new IPEndPoint(silo.Endpoint.Address, entry.ProxyPort), silo.Generation)
                .ToGatewayUri()
                .ToString()
            : "";

    private static DateTime Utc(long ticks) => new(ticks, DateTimeKind.Utc);

    private static InvalidDataException Unreadable(MembershipRow row) =>
        new($"This version of RUM cannot read the membership entry of {row.Key}; upgrade this silo.");
}
