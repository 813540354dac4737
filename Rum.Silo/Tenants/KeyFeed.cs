using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>
/// Keeps the tenants and grants of a silo's sockets up to date, has the council number new tenants, and reports which
/// keys are in use. Runs within <see cref="Membership"/>'s loop.
/// </summary>
internal sealed class KeyFeed
{
    // Further tenants try again with their next handshake.
    private const int ArrivalsMax = 256;

    private readonly SealPolicy _policy;
    private readonly HashSet<string> _arrived = [];
    private ulong _tenantsDecree;
    private ulong? _readersDecree;

    /// <param name="policy">The policy of the silo's sockets.</param>
    /// <param name="wake">Makes the loop run soon. Called by the page thread.</param>
    public KeyFeed(SealPolicy policy, Action wake)
    {
        _policy = policy;
        policy.GrantMissed = wake;
        policy.TenantArrived = name =>
        {
            lock (_arrived)
            {
                if (_arrived.Count == ArrivalsMax || !_arrived.Add(name))
                    return;
            }
            wake();
        };
    }

    /// <summary>Whether a root key is being rotated, so that the leader wants frequent reports.</summary>
    public bool IsRotating => _policy.Keys.RootIds.Count > 1;

    public SiloFacts AddTo(SiloFacts facts) =>
        facts with
        {
            TenantsDecree = _tenantsDecree,
            RootKeys = _policy.Keys.RootIds.Count,
            OldKeyUsers = IsRotating ? _policy.OldKeyUsers.List(SiloFacts.OldKeyUsersMax) : [],
        };

    /// <summary>Acts on the answer to a heartbeat. True if the directory has changed.</summary>
    public async Task<bool> FollowAsync(ICouncil council, SiloNews news, CancellationToken stop)
    {
        if (
            news.ReadersDecree != _readersDecree
            && await council.AskAsync(new GetReaders(), stop) is ReadersAnswer readers
        )
        {
            _policy.Allow(readers.Reads);
            _readersDecree = readers.ChangedIn == 0 ? null : readers.ChangedIn;
        }
        string[] arrived;
        lock (_arrived)
        {
            arrived = [.. _arrived.Where(name => _policy.Tenants.Find(name) is null)];
            _arrived.Clear();
        }
        bool changed = news.TenantsDecree != _tenantsDecree || _policy.Tenants == TenantDirectory.Unknown;
        foreach (string name in arrived)
        {
            CouncilAnswer admitted = await council.AskAsync(new CommandRequest(default, new AdmitTenant(name)), stop);
            changed |= admitted is CommandAnswer { Result.Error: RumError.None };
        }
        if (!changed || await council.AskAsync(new ListTenants(), stop) is not TenantsAnswer list)
            return false;
        _policy.Tenants = new TenantDirectory(list.Tenants);
        bool differs = _tenantsDecree != list.ChangedIn;
        _tenantsDecree = list.ChangedIn;
        return differs;
    }
}
