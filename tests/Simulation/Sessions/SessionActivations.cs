using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Sessions;
using static Rum.Simulation.Sessions.SessionNetwork;

namespace Rum.Simulation.Sessions;

/// <summary>
/// A model of Orleans that hosts the shipped <see cref="SessionWatch"/>. Each silo has its own idea of where a grain
/// is, so a session can have an activation on every silo.
/// </summary>
internal sealed class SessionActivations(SessionNetwork network, SessionCouncil council)
{
    private readonly Dictionary<(int Silo, SessionId Session), Activation> _active = [];
    private readonly Dictionary<(int Silo, SessionId Session), int> _directory = [];

    public int Count => _active.Count;

    /// <summary>Steps that were proposed for a session that the leader knew to be active.</summary>
    public int Refusals { get; private set; }

    public void Deliver(int from, SessionId session, SessionStanding standing) =>
        Send(from, HomeOf(from, session), session, standing);

    public void Misdirect(int silo, SessionId session, int to) => _directory[(silo, session)] = to;

    public void Migrate(SessionId session, int to)
    {
        int from = HomeOf(to, session);
        if (_active.Remove((from, session), out Activation? old) && old.Watch.Life is { } life)
            Send(from, to, session, life.StandingAt(network.ClockOf(from)));
        for (int silo = 0; silo < Programs; silo++)
            _directory[(silo, session)] = to;
    }

    public void Crash(int silo)
    {
        foreach (var key in _active.Keys.Where(it => it.Silo == silo))
            _active.Remove(key);
    }

    private int HomeOf(int silo, SessionId session) =>
        _directory.GetValueOrDefault((silo, session), (int)(session.Value % Programs));

    private void Send(int from, int to, SessionId session, SessionStanding standing) => network.Send(from, to, () =>
        {
            if (!_active.TryGetValue((to, session), out Activation? it))
                _active[(to, session)] = it = new Activation(to, session);
            it.Watch.Hear(standing, network.ClockOf(to));
            Continue(it);
        });

    private bool IsActive(Activation it) => _active.GetValueOrDefault((it.Silo, it.Session)) == it;

    private void Continue(Activation it)
    {
        if (!it.Watch.HasEnded)
            network.After(it.Watch.DueNs - network.ClockOf(it.Silo), it.Silo, () => Propose(it));
        else if (IsActive(it))
            _active.Remove((it.Silo, it.Session));
    }

    private void Propose(Activation it)
    {
        if (!IsActive(it) || it.Pending is not null || network.ClockOf(it.Silo) < it.Watch.DueNs)
            return;
        SessionClaim claim = it.Watch.Propose(network.ClockOf(it.Silo));
        ReviewSessions request = it.Pending = new([claim]);
        council.Ask(it.Silo, request, answer => Conclude((answer as StandingsAnswer)?.Standings[0]));
        network.After(2 * Second, it.Silo, () => Conclude(null));

        void Conclude(SessionStanding? answer)
        {
            if (!ReferenceEquals(it.Pending, request))
                return;
            it.Pending = null;
            if (claim.Step != SessionStep.None && answer is { Phase: SessionPhase.Active })
                Refusals++;
            it.Watch.Conclude(answer, network.ClockOf(it.Silo));
            Continue(it);
        }
    }

    private sealed class Activation(int silo, SessionId session)
    {
        public int Silo => silo;

        public SessionId Session { get; } = session;

        public SessionWatch Watch { get; } = new(session, firstQuestionNs: 0);

        public ReviewSessions? Pending { get; set; }
    }
}
