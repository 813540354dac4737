using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Reporting;

/// <summary>Which losses a cluster survives with all its pages and its quorum. In doubt it claims nothing.</summary>
internal sealed class Survival
{
    private const int NamesMax = 8;

    private readonly ClusterStatus _status;
    private readonly MemberStatus[] _up;
    private readonly MemberStatus[] _offering;
    private readonly HashSet<SiloId> _voting;
    private readonly HashSet<SiloId> _critical;
    private readonly int _voters;

    public Survival(ClusterStatus status)
    {
        _status = status;
        _up = [.. status.Members.Where(static it => it.Member.State != MemberState.Left && !it.IsUnresponsive)];
        _offering = [.. _up.Where(static it => it is { Member.State: MemberState.Up, Offered: > 0 })];
        _voters = status.Council.Count(static seat => seat.Seat.Seated);
        // A voter whose silo has just left or is stopping has answered recently, but will not answer again.
        _voting =
        [
            .. status.Council.Where(static it => it.Seat.Seated && it.IsVoting).Select(static it => it.Seat.Silo),
        ];
        _voting.IntersectWith(
            _up.Select(static it => it.Member.Id)
                .Where(silo => status.Details.Silos.GetValueOrDefault(silo) is not { Stopping: true })
        );
        _critical = [.. status.Details.Risks.Silos];
    }

    /// <summary>What losing a silo would cost now; empty if nothing but time.</summary>
    public string CostOfEnd(MemberStatus silo) =>
        silo.Alone > 0 ? $"{silo.Alone} shards in use have their only copy there"
        : MayLosePages(silo) ? "the other copies of its pages are on silos that are unresponsive or stopping"
        : !KeepsQuorum([silo]) ? StopPermit.QuorumObjection
        : "";

    /// <summary>Whether the other silos could hold all copies, by <see cref="RepairCapacity"/>.</summary>
    public bool CanRepairWithout(MemberStatus silo) =>
        !_up.Contains(silo) || new RepairCapacity(_status, _up).SufficesWithout([silo]);

    /// <summary>The claim of <c>rum status</c>.</summary>
    public string Describe()
    {
        MemberStatus[] spare = [.. _up.Where(silo => CostOfEnd(silo).Length == 0 && KeepsMemory([silo]))];
        string stored = spare.Any(static it => it.ShardsInUse > 0)
            ? "its pages have other copies"
            : "it stores nothing";
        string silos =
            spare.Length > 1 && spare.Length == _up.Length
                ? "the loss of any one silo"
                : $"only the loss of {string.Join(" or ", spare.Select(static it => it.Member.Name))}";
        string[] silent =
        [
            .. _status.Members.Where(static it => it.IsUnresponsive).Select(static it => it.Member.Name),
        ];
        return (spare.Length == 0 ? $"no single loss: {WhyAllAreNeeded()}" : $"{silos} ({stored}){Machines(spare)}")
            + Racks()
            + $"; {Council()}"
            + Capacity()
            + (
                silent.Length == 0
                    ? ""
                    : $"; {string.Join(", ", silent)} {(silent.Length == 1 ? "is" : "are")} already unresponsive"
            );
    }

    /// <summary>What makes the cluster less safe than it seems.</summary>
    public IEnumerable<string> Warnings()
    {
        int colocated = _status.Details.Risks.ColocatedShards;
        Member[] storing = [.. _offering.Select(static it => it.Member)];
        if (storing.Length > 1 && storing.All(it => it.Machine == storing[0].Machine))
        {
            if (colocated > 0 || _status.Copies > 1)
                yield return "all silos that store pages run on the same machine, so copies do not protect against "
                    + "its loss. Start a silo on another machine; copies move there by themselves.";
        }
        else if (colocated > 0)
        {
            yield return $"{colocated} shards in use have all their copies on the same machine. They move apart when "
                + "another machine has capacity, unless they are pinned to silos.";
        }
    }

    private string WhyAllAreNeeded() =>
        _up.All(silo => silo.Alone == 0 && !MayLosePages(silo))
            ? _up.All(silo => !KeepsQuorum([silo]))
                ? "every silo is needed for the quorum"
                : "every silo is the only one that offers memory, or is needed for the quorum"
            : "every silo holds the only copy of some pages, or is needed for the quorum";

    private bool MayLosePages(MemberStatus silo) => _critical.Contains(silo.Member.Id);

    private bool KeepsQuorum(IEnumerable<MemberStatus> lost) =>
        _voting.Count - lost.Count(silo => _voting.Contains(silo.Member.Id)) > _voters / 2;

    // Whether new memory can still be allocated, if it can be now.
    private bool KeepsMemory(MemberStatus[] lost) =>
        _offering.Length == 0
        || _offering.Length > lost.Count(static it => it is { Member.State: MemberState.Up, Offered: > 0 });

    // About the machines of the silos that can be spared.
    private string Machines(MemberStatus[] spare)
    {
        ILookup<string, MemberStatus> machines = _up.ToLookup(static it => it.Member.Machine);
        if (machines.Count == 1)
            return ", but not of the one machine that runs all silos";
        string[] needed =
        [
            .. spare
                .Select(static it => it.Member.Machine)
                .Distinct()
                .Where(machine => !CanBeSpared([.. machines[machine]]))
                .Select(machine => string.Join(" and ", machines[machine].Select(static it => it.Member.Name))),
        ];
        if (needed.Length == 0)
            return spare.Length == _up.Length ? ", and of any one machine" : ", and of its machine";
        return $", but not of the machine of {string.Join(", or of ", needed.Take(NamesMax))}"
            + (needed.Length > NamesMax ? $", or of {needed.Length - NamesMax} more machines" : "");
    }

    private bool CanBeSpared(MemberStatus[] machine) =>
        machine.All(silo => CostOfEnd(silo).Length == 0)
        && KeepsQuorum(machine)
        && KeepsMemory(machine)
        && !machine.Any(silo => _status.Details.Risks.Machines.Contains(silo.Member.Id));

    private string Racks()
    {
        ILookup<string, MemberStatus> racks = _up.ToLookup(static it => it.Member.Label);
        if (racks.Count < 2 && !_status.AcrossRacks)
            return "";
        string[] needed =
        [
            .. from rack in racks
            let cost = CostOfRack([.. rack])
            where cost.Length > 0
            select $"{RackName(rack.Key)} ({cost})",
        ];
        return needed.Length == 0 ? "; any one rack may fail" : $"; not the loss of {List(needed)}";
    }

    private string CostOfRack(MemberStatus[] rack) =>
        rack.Any(it => it.Alone > 0 || MayLosePages(it) || _status.Details.Risks.Racks.Contains(it.Member.Id))
            ? "only copies"
        : !KeepsQuorum(rack) ? "quorum"
        : KeepsMemory(rack) ? ""
        : "all offered memory";

    // The losses that are survived, but after which copies stay missing.
    private string Capacity()
    {
        var capacity = new RepairCapacity(_status, _up);
        HashSet<MemberStatus> needed = [.. _up.Where(it => !capacity.SufficesWithout([it]))];
        string[] names =
        [
            .. from silo in _up where needed.Contains(silo) && CostOfEnd(silo).Length == 0 select silo.Member.Name,
            .. from machine in _up.GroupBy(static it => it.Member.Machine)
            where IsNeededOnlyTogether([.. machine]) && CanBeSpared([.. machine])
            select $"the machine of {machine.First().Member.Name}",
            .. from rack in _up.GroupBy(static it => it.Member.Label)
            where IsNeededOnlyTogether([.. rack]) && CostOfRack([.. rack]).Length == 0
            select RackName(rack.Key),
        ];
        return names.Length == 0 ? "" : $"; without {List(names)}, the others lack the capacity to restore all copies";

        bool IsNeededOnlyTogether(MemberStatus[] silos) => !needed.Overlaps(silos) && !capacity.SufficesWithout(silos);
    }

    private static string RackName(string label) => label.Length > 0 ? $"rack {label}" : "the silos without a label";

    private static string List(string[] names) =>
        string.Join(" or ", names.Take(NamesMax))
        + (names.Length > NamesMax ? $" or {names.Length - NamesMax} more" : "");

    // Scripts match "council of N goes on".
    private string Council()
    {
        if (_voters > 1)
        {
            return _voting.Count - 1 > _voters / 2
                ? $"the council of {_voters} goes on without any one silo"
                : $"the council of {_voters} cannot lose another silo now";
        }
        bool stuck = _status.Council.Any(static seat => seat.Seat.Seated && seat.Trouble.Length > 0);
        return "the council is one silo" + (stuck ? " and cannot commit anything now" : "");
    }
}
