using System.Diagnostics.CodeAnalysis;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Sessions;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>The open sessions, by number and by the nonce that opened them.</summary>
internal sealed class SessionTable(DecreeCounter decrees, SegmentTable segments)
{
    /// <summary>The lease of a session that asks for none.</summary>
    public const int DefaultLeaseMs = 10_000;

    /// <summary>The shortest lease; a session that asks for less gets this.</summary>
    public const int LeaseMsMin = LeaseLimits.MsMin;

    /// <summary>The longest lease below feature level 2.</summary>
    public const int LeaseMsMax = 3_600_000;

    private readonly NumberedTable<SessionRecord> _sessions = new();
    private readonly Dictionary<UInt128, SessionRecord> _byNonce = [];
    private ulong _nextSession = 1;
    public int Count => _sessions.Count;

    public IEnumerable<SessionId> Ids => _sessions.Keys.Select(static id => new SessionId(id));

    public IEnumerable<SessionRecord> Values => _sessions.Values;

    public SessionRecord this[ulong number] => _sessions[number];

    public bool TryGetValue(ulong number, [NotNullWhen(true)] out SessionRecord? session) =>
        _sessions.TryGetValue(number, out session);

    public SessionRecord? FindByNonce(UInt128 nonce) => _byNonce.GetValueOrDefault(nonce);

    /// <summary>Whether a session is open.</summary>
    public bool IsOpen(SessionId session) => _sessions.ContainsKey(session.Value);

    /// <summary>The lease of a session in milliseconds, or false when it isn't open.</summary>
    public bool TryGetLease(SessionId session, out int leaseMs)
    {
        bool found = _sessions.TryGetValue(session.Value, out SessionRecord? record);
        leaseMs = record?.LeaseMs ?? 0;
        return found;
    }

    public SessionRecord? FindNamesake(OpenSession open) =>
        _sessions.Values.FirstOrDefault(session =>
            KeyOwner.Of(session.Id.Value) == open.Owner && session.Tenant != open.Tenant
        );

    public IEnumerable<SegmentRecord> OwnedBy(SessionId session) =>
        _sessions.TryGetValue(session.Value, out SessionRecord? record)
            ? record.Segments.Select(number => segments[number]).Where(segment => segment.Owner == session)
            : [];

    /// <summary>What a session owns, and the superseded versions that it reads.</summary>
    public IEnumerable<SegmentRecord> KeptBy(SessionId session) =>
        _sessions.TryGetValue(session.Value, out SessionRecord? record)
            ? record.Segments.Select(number => segments[number]).Where(it => it.Owner == session || it.IsSuperseded)
            : [];

    /// <summary>The segments that were taken from a session after a log index.</summary>
    public SegmentId[] RevokedAfter(SessionId session, ulong decree) =>
        _sessions.TryGetValue(session.Value, out SessionRecord? record) && record.Revoked.Count > 0
            ? [.. from it in record.Revoked where it.Value > decree select new SegmentId(it.Key)]
            : [];

    /// <summary>Enters a session under the next number.</summary>
    public SessionRecord Add(OpenSession open, int leaseMsMax = LeaseMsMax)
    {
        var session = new SessionRecord
        {
            Id = new SessionId(open.Owner.Mark(_nextSession++)),
            Nonce = open.Nonce,
            Tenant = open.Tenant,
            ClientName = open.ClientName,
            LeaseMs = open.LeaseMs == 0 ? DefaultLeaseMs : Math.Clamp(open.LeaseMs, LeaseMsMin, leaseMsMax),
        };
        _byNonce.Add(open.Nonce, session);
        _sessions.Add(session.Id.Value, session);
        return session;
    }

    public bool Remove(ulong number, [NotNullWhen(true)] out SessionRecord? session) =>
        _sessions.Remove(number, out session) && _byNonce.Remove(session.Nonce);

    public void SkipNumbers(ulong count) => _nextSession += count;

    public SessionsAnswer List(ListSessions list)
    {
        int max = Math.Clamp(list.Max, 1, CouncilLimits.ListMax);
        var found = new List<SessionInfo>();
        bool more = false;
        foreach ((_, SessionRecord session) in _sessions.After(list.After.Value).Where(it => list.Shows(it.Number)))
        {
            if (more = found.Count == max)
                break;
            long anonymous = session.Segments.Sum(number => segments[number].IsAnonymous ? segments[number].Size : 0);
            found.Add(
                new SessionInfo(
                    session.Id,
                    session.Tenant,
                    session.ClientName,
                    session.LeaseMs,
                    anonymous,
                    session.Segments.Count
                )
            );
        }
        return new SessionsAnswer(RumError.None, "", decrees.Current, decrees.ViewDecree, found, more);
    }

    public static string Ended(SessionId session) =>
        $"{session} has ended: its lease expired or it was closed. Its anonymous memory was freed; open a new session.";

    public void Verify()
    {
        foreach (SegmentRecord segment in segments.Values)
        {
            Invariant.Check(
                segment.Writer.Value == 0 || _sessions[segment.Writer.Value].Segments.Contains(segment.Id.Value)
            );
            foreach (ulong reader in segment.Readers)
                Invariant.Check(_sessions[reader].Segments.Contains(segment.Id.Value));
        }
        foreach (SessionRecord session in _sessions.Values)
            Invariant.Check(session.Segments.All(segments.ContainsKey));
    }

    /// <summary>Whether the writer and the readers of a segment are open sessions.</summary>
    public bool HasUsersOf(SegmentRecord segment) =>
        (segment.Writer.Value == 0 || IsOpen(segment.Writer)) && segment.Readers.All(_sessions.ContainsKey);

    public void WriteCounter(ref SpanWriter to) => to.U64(_nextSession);

    public void ReadCounter(ref SpanReader from) => _nextSession = from.U64();

    public void Write(ref SpanWriter to)
    {
        to.U32((uint)_sessions.Count);
        foreach (SessionRecord session in _sessions.Values)
            WriteSession(ref to, session);
    }

    public bool Read(ref SpanReader from)
    {
        int count = from.Count(8 + 16);
        for (int i = 0; i < count && !from.Failed; i++)
        {
            var session = new SessionRecord
            {
                Id = new SessionId(from.U64()),
                Nonce = from.U128(),
                Tenant = from.String(),
                ClientName = from.String(),
                LeaseMs = (int)from.U32(),
            };
            int held = from.Count(8);
            for (int segment = 0; segment < held; segment++)
            {
                ulong number = from.U64();
                if (!segments.ContainsKey(number))
                    return false;
                session.Segments.Add(number);
            }
            int slots = from.Count(8);
            for (int slot = 0; slot < slots; slot++)
            {
                uint number = from.U32(),
                    counter = from.U32();
                if (
                    from.Get(AnswerRows.AnyResult) is not { } result
                    || !session.Slots.TryAdd(number, (counter, result))
                )
                    return false;
            }
            if (!_sessions.TryAdd(session.Id.Value, session) || !_byNonce.TryAdd(session.Nonce, session))
                return false;
        }
        return !from.Failed;
    }

    public void WriteRevoked(ref SpanWriter to)
    {
        to.U32((uint)Values.Sum(static it => it.Revoked.Count));
        foreach (SessionRecord session in Values)
        {
            foreach ((ulong segment, ulong decree) in session.Revoked)
            {
                to.U64(session.Id.Value);
                to.U64(segment);
                to.U64(decree);
            }
        }
    }

    public bool ReadRevoked(ref SpanReader from)
    {
        for (int left = from.Count(3 * sizeof(ulong)); left > 0; left--)
        {
            if (!TryGetValue(from.U64(), out SessionRecord? session) || !session.Revoked.TryAdd(from.U64(), from.U64()))
                return false;
        }
        return !from.Failed;
    }

    private static void WriteSession(ref SpanWriter to, SessionRecord session)
    {
        to.U64(session.Id.Value);
        to.U128(session.Nonce);
        to.String(session.Tenant);
        to.String(session.ClientName);
        to.U32((uint)session.LeaseMs);
        to.U32((uint)session.Segments.Count);
        foreach (ulong segment in session.Segments)
            to.U64(segment);
        to.U32((uint)session.Slots.Count);
        foreach ((uint slot, (uint counter, Result result)) in session.Slots)
        {
            to.U32(slot);
            to.U32(counter);
            to.Put(result, AnswerRows.AnyResult);
        }
    }
}
