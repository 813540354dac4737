using System.Net;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// Segments of their own, named ones and anonymous ones at a place: keeps what the council has of them and what is
/// mapped here in step. May be called from any thread.
/// </summary>
internal sealed partial class SegmentMapper(
    ICouncilSession council,
    Paging.Pager pager,
    RemoteCopier copier,
    MappedSegments segments,
    SegmentReleases releases,
    RevokedSegments revoked,
    byte defaultCopies
)
{
    private readonly MappedSegments _segments = segments;

    /// <summary>The segment that is mapped at an address.</summary>
    public MappedSegment At(nint address)
    {
        _segments.ThrowIfRevoked(address);
        return _segments.At(address) ?? throw Failures.BadPointer(address);
    }

    /// <summary>The same, or null.</summary>
    public MappedSegment? Find(nint address) => _segments.At(address);

    /// <summary>What messages call a mapped segment; null if it is not mapped here.</summary>
    public string? TitleOf(SegmentId id) => Array.Find(_segments.All(), it => it.Segment == id)?.Title;

    /// <summary>Whether a range lies within one mapped segment.</summary>
    public bool Contains(nint address, long length) => _segments.Holding(address, length) is not null;

    /// <summary>The segments whose changes outlast the session.</summary>
    public IEnumerable<MappedSegment> NamedAndWritable() =>
        _segments.All().Where(static segment => segment.Writable && segment.Key != UInt128.Zero);

    /// <summary>
    /// Creates a segment and maps it. <paramref name="key"/> zero: anonymous; <paramref name="silos"/> empty: anywhere;
    /// <paramref name="copies"/> 0: as the process or the cluster is set.
    /// </summary>
    public nint Allocate(nuint size, UInt128 key, SegmentTag? tag, SiloSet silos, SegmentFlags flags, int copies)
    {
        if (size == 0 || size > (ulong)Layout.MaxSegmentSize)
        {
            throw new CallException(
                RumError.InvalidArgument,
                $"{size} bytes were requested; a segment must have 1 byte to {Layout.MaxSegmentSize >> 40} TiB."
            );
        }
        if (!silos.IsSound)
            throw new CallException(RumError.InvalidArgument, "an allocation must not name a silo twice.");
        // A thread that opened the key before it is mapped here would map it a second time.
        using MappedSegments.KeyClaim claim = _segments.Claim(key);
        SegmentResult made = Opened(
            council.Execute(
                new Allocate(
                    council.Session,
                    key,
                    (long)size,
                    copies != 0 || silos.Count > 0 ? (byte)copies : defaultCopies,
                    flags,
                    silos
                )
                {
                    Tag = tag,
                }
            )
        );
        try
        {
            return Map(made, tag, fresh: true);
        }
        catch (CallException)
        {
            council.Execute(new Free(council.Session, made.Segment, UInt128.Zero));
            throw;
        }
    }

    /// <summary>Writes a segment back and unmaps it.</summary>
    public void Close(nint address)
    {
        if (revoked.TryClose(address))
            return;
        MappedSegment segment = At(address);
        using MappedSegments.KeyClaim claim = _segments.Claim(segment.Key);
        Close(segment);
    }

    /// <summary>Frees a segment; one that is open read-only is closed.</summary>
    public void Free(nint address)
    {
        if (revoked.TryClose(address))
            return;
        MappedSegment segment = At(address);
        using MappedSegments.KeyClaim claim = _segments.Claim(segment.Key);
        if (segment.Writable)
            FreeSegment(segment);
        else
            Close(segment);
    }

    /// <summary>Frees a named segment. <paramref name="address"/> 0: wherever it is mapped, if it is.</summary>
    public void FreeKey(nint address, UInt128 key)
    {
        using MappedSegments.KeyClaim claim = _segments.Claim(key);
        MappedSegment? mapped = address == 0 ? _segments.WithKey(key) : _segments.At(address);
        if (address != 0 && mapped?.Key != key)
        {
            throw new CallException(
                RumError.BadPointer,
                $"the segment {new SegmentKey(key)} is not mapped at 0x{address:x}."
            );
        }
        if (mapped is { IsPublished: false })
        {
            FreeSegment(mapped);
            return;
        }

        // The readers of a published version keep it, also those in this process.
        ThrowIfRefused(council.Execute(new Free(council.Session, default, key)));
        if (address != 0)
            Close(mapped!);
    }

    /// <summary>The silo at a place; 0 for anywhere. Throws UnknownSilo.</summary>
    public SiloId FindSilo(string ip, ReadOnlySpan<byte> mac)
    {
        bool anyMac = !mac.ContainsAnyExcept((byte)0);
        if (ip.Length == 0 && anyMac)
            return default;
        string macText = anyMac ? "" : $"{mac[0]:x2}:{mac[1]:x2}:{mac[2]:x2}:{mac[3]:x2}:{mac[4]:x2}:{mac[5]:x2}";
        foreach (Member member in council.View.Members)
        {
            bool there =
                ip.Length == 0
                    ? macText.Equals(member.Mac, StringComparison.OrdinalIgnoreCase)
                    : ip == member.Endpoint
                        || (
                            IPEndPoint.TryParse(member.Endpoint, out IPEndPoint? endpoint)
                            && ip == endpoint.Address.ToString()
                        );
            if (there && member.State == MemberState.Up)
                return member.Id;
        }
        throw new CallException(
            RumError.UnknownSilo,
            $"the cluster has no silo at '{(ip.Length > 0 ? ip : macText)}'; its silos are: "
                + $"{string.Join(", ", council.View.Members.Select(static member => member.Endpoint))}."
        );
    }

    private nint Map(SegmentResult segment, SegmentTag? tag, bool fresh, ulong? idleToken = null)
    {
        string title = tag?.Title ?? $"{segment.Segment}";
        RegionOptions region = RegionOf(segment, fresh);
        RumError error = pager.Map(region, out nint address, out Incarnation silent);
        if (error == RumError.Timeout && silent.Value != 0)
        {
            throw new CallException(
                error,
                $"cannot open {title} for writing: silo "
                    + $"{PageLocations.NameOf(council.View, silent)} holds part of it and does not answer, "
                    + $"so its previous writer cannot be fenced. Retry when 'rum status' shows that the silo "
                    + $"is back or replaced, or open it read-only."
            );
        }
        if (error != RumError.None)
        {
            string why =
                error == RumError.OutOfMemory ? _segments.ExplainLimit(region.ReservedBytes) : Failures.Explain(error);
            throw new CallException(error, $"{title} of {segment.Size} bytes could not be mapped: {why}");
        }
        return Add(segment, tag, region, address, idleToken);
    }

    private RegionOptions RegionOf(SegmentResult segment, bool fresh)
    {
        long reserved = _segments.ReservationFor(segment.Size);
        var handle = new SegmentHandle(segment.Segment, segment.Token, segment.FirstShard, segment.Flags);
        return new RegionOptions(handle, reserved, segment.Size, ReadOnly: segment.Token == 0, fresh);
    }

    private nint Add(
        SegmentResult segment,
        SegmentTag? tag,
        in RegionOptions region,
        nint address,
        ulong? idleToken = null
    )
    {
        Host.Remember(address, region.ReservedBytes);
        _segments.Add(
            new MappedSegment
            {
                Address = address,
                Segment = segment.Segment,
                Key = segment.Key,
                Tag = tag,
                Token = segment.Token,
                IsGranted = !KeyOwner.Of(council.Session.Value).MayUse(segment.Segment),
                IsPublished = (segment.Flags & VersionFlags.Published) != 0,
                ReservedBytes = region.ReservedBytes,
                Bytes = segment.Size,
                IdleToken = idleToken,
            }
        );
        return address;
    }

    private void Close(MappedSegment segment)
    {
        if (segment.Key == UInt128.Zero)
        {
            FreeSegment(segment);
            return;
        }
        if (!_segments.Take(segment))
            throw Failures.BadPointer(segment.Address);
        try
        {
            if (segment.Opens > 1)
            {
                segment.Opens--;
                return;
            }
            // Nobody else would: so with a call's whole patience, and while the close can be called again.
            if (segment.ShrinkUnreported)
                ResizeAtCouncil(segment, segment.Bytes);
            RumError error = pager.Unmap(segment.Address, writeBack: segment.Writable);
            // It is mapped still, and open: the close can be called again.
            if (error == RumError.Timeout)
                throw new CallException(
                    error,
                    $"{segment.Title} could not be written back and stays open: {Failures.Explain(error)}"
                );
            _segments.Remove(segment);
            Result closed = releases.Send(segment, new Close(council.Session, segment.Segment));
            Failures.Check(error, $"{segment.Title} could not be written back");
            ThrowIfRefused(closed);
        }
        finally
        {
            _segments.GiveBack(segment);
        }
    }

    private void FreeSegment(MappedSegment segment)
    {
        if (!_segments.Take(segment))
            throw Failures.BadPointer(segment.Address);
        try
        {
            bool named = segment.Key != UInt128.Zero;
            // Others may have it open: then the program has it still.
            if (named)
                FreeAtSilos(segment);
            Failures.Check(pager.Unmap(segment.Address, writeBack: false), $"{segment.Title} could not be unmapped");
            _segments.Remove(segment);
            if (!named)
                FreeAtSilos(segment);
        }
        finally
        {
            _segments.GiveBack(segment);
        }
    }

    private void FreeAtSilos(MappedSegment segment)
    {
        var free = new Free(council.Session, segment.Segment, UInt128.Zero);
        Result freed = segment.Key == UInt128.Zero ? releases.Send(segment, free) : council.Execute(free);
        // An earlier call was carried out, and its answer lost.
        if (freed.Error != RumError.NotFound)
            ThrowIfRefused(freed);
    }

    private static SegmentResult Opened(Result result)
    {
        ThrowIfRefused(result);
        return result as SegmentResult
            ?? throw new CallException(
                RumError.Internal,
                $"the council replied with {result.GetType().Name} instead of a segment."
            );
    }

    private static void ThrowIfRefused(Result result)
    {
        if (result.Error != RumError.None)
            throw new CallException(result.Error, result.Message);
    }
}
