using Rum.Core;

namespace Rum.Silo.Council;

/// <summary>
/// Why sessions were ended that a leader ended for others: their programs may come back and ask. Outlives the leader.
/// </summary>
internal sealed class SessionEnds
{
    private const int Max = 256;

    private readonly Dictionary<SessionId, string> _reasons = [];
    private readonly Queue<SessionId> _order = new();

    public void Note(SessionId session, string why)
    {
        if (!_reasons.ContainsKey(session))
            _order.Enqueue(session);
        _reasons[session] = why;
        if (_order.Count > Max)
            _reasons.Remove(_order.Dequeue());
    }

    /// <summary>What a program is told whose session has ended, where more is known than that.</summary>
    public string WhyEnded(SessionId session, string said) => _reasons.GetValueOrDefault(session, said);
}
