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
        long sparse = running.Sum(it => status.Details?.Silos.GetValueOrDefault(it.Member.Id)?.SparseBytes ?? 0);
        (_used, _keepsHeadroom) = (sparse + running.Sum(static it => it.Charged - it.ToDrop), sparse > 0);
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

    private long Usable(MemberStatus silo) =>
        silo.Member.State != MemberState.Up
            ? 0
            : silo.Offered - (_keepsHeadroom ? silo.Offered / DeclineRepairs.HeadroomDivisor : 0);
}
