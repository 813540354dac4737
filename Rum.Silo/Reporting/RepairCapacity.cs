using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>
/// Whether the remaining silos could hold all copies after a loss. It is an estimate: it assumes the cluster's default
/// replication for all data, and ignores that shards move as a whole.
/// </summary>
internal sealed class RepairCapacity
{
    private readonly ClusterStatus _status;
    private readonly long _used;
    private readonly bool _keepsHeadroom;

    // The widest first. Copies go to the first kind of domain of which enough remain.
    private readonly List<(Func<Member, string> Of, Dictionary<string, long> Bytes)> _levels = [];

    public RepairCapacity(ClusterStatus status, MemberStatus[] running)
    {
        _status = status;
        (_used, _keepsHeadroom) = (running.Sum(Needed), running.Any(it => Sparse(it) > 0));
        Func<Member, string>[] levels = [static it => it.Label, static it => it.Machine, static it => it.Name];
        foreach (Func<Member, string> of in levels.Skip(status.AcrossRacks ? 0 : 1))
            _levels.Add(
                (of, running.GroupBy(it => of(it.Member)).ToDictionary(static it => it.Key, it => it.Sum(Usable)))
            );
    }

    public bool SufficesWithout(MemberStatus[] lost)
    {
        if (_used == 0 || lost.All(static it => it.ShardsInUse == 0))
            return true;
        int copies = Math.Max(1, _status.Copies);
        long perCopy = _used / copies;
        foreach ((Func<Member, string> of, Dictionary<string, long> all) in _levels)
        {
            var left = new Dictionary<string, long>(all);
            foreach (MemberStatus silo in lost)
                left[of(silo.Member)] -= Usable(silo);
            if (left.Values.Count(static it => it > 0) >= copies)
                return left.Values.Sum(it => Math.Min(it, perCopy)) >= perCopy * copies;
        }
        return false;
    }

    private long Sparse(MemberStatus silo) => _status.Details.Silos.GetValueOrDefault(silo.Member.Id)?.SparseBytes ?? 0;

    // While no copy is missing, a shard that the silo receives is moving, and its sender is charged for it too.
    private long Needed(MemberStatus silo)
    {
        double moving = _status.Incomplete > 0 ? 0 : Math.Min(1, silo.Learning / Math.Max(1.0, silo.ShardsInUse));
        return Sparse(silo) + (long)((silo.Charged - silo.ToDrop) * (1 - moving));
    }

    private long Usable(MemberStatus silo) =>
        silo.Member.State != MemberState.Up
            ? 0
            : silo.Offered - (_keepsHeadroom ? silo.Offered / DeclineRepairs.HeadroomDivisor : 0);
}
