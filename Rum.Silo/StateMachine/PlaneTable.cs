using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>The cluster's choice of control plane, and Orleans' membership table.</summary>
internal sealed class PlaneTable(DecreeCounter decrees)
{
    // More changes of the table than a voter can have missed.
    private const int UnseenVersions = 100_000;

    private readonly SortedDictionary<string, MembershipRow> _rows = new(StringComparer.Ordinal);
    private int _version;

    /// <summary>Null in a cluster that an earlier release created, until an operator chooses.</summary>
    public PlaneChoice? Choice { get; private set; }

    /// <summary>Whether a checkpoint needs its section.</summary>
    public bool HasState => Choice is not null || _version != 0;

    public Result Execute(SetPlane set)
    {
        if (set.Choice == Choice)
            return decrees.Done();
        Choice = set.Choice;
        // Silos send a heartbeat, whose answer has the choice, as soon as the view is new.
        decrees.ViewChanged();
        return decrees.Done();
    }

    /// <summary>Records the choice of a cluster that has no log yet.</summary>
    public void Initialize(PlaneChoice choice) => Choice = choice;

    public Result Execute(PutMembershipRow put)
    {
        MembershipRow? present = _rows.GetValueOrDefault(put.Row.Key);
        // The request was sent twice.
        if (present?.Tag == put.Row.Tag)
            return decrees.Done();
        if (put.TableVersion != _version || put.ReplacedTag != (present?.Tag ?? 0))
            return decrees.Refuse(RumError.StaleView, "the membership table has changed since it was read.");
        if (present is null && _rows.Count >= MembershipRow.RowsMax)
        {
            return decrees.Refuse(
                RumError.OutOfMemory,
                $"the membership table is full ({MembershipRow.RowsMax} rows); use Redis or PostgreSQL for it."
            );
        }
        // The writer may have read the row before its silo's last heartbeat.
        _rows[put.Row.Key] = put.Row with { AliveTicks = Math.Max(put.Row.AliveTicks, present?.AliveTicks ?? 0) };
        _version++;
        return decrees.Done();
    }

    public Result Execute(TouchMembershipRow touch)
    {
        if (_rows.TryGetValue(touch.Key, out MembershipRow? row))
            _rows[touch.Key] = row with { AliveTicks = touch.AliveTicks };
        return decrees.Done();
    }

    public Result Execute(RemoveMembershipRows remove)
    {
        HashSet<ulong> tags = [.. remove.Tags];
        foreach (MembershipRow row in _rows.Values.Where(row => tags.Contains(row.Tag)).ToList())
            _rows.Remove(row.Key);
        return decrees.Done();
    }

    /// <summary>
    /// After the loss of a majority. A running Orleans silo ignores versions that it has seen, and rejoins when a newer
    /// one lacks its row.
    /// </summary>
    public void Refound()
    {
        if (_version == 0)
            return;
        _rows.Clear();
        _version += UnseenVersions;
    }

    public MembershipAnswer ReadRows() => new(decrees.Current, decrees.ViewDecree, _version, [.. _rows.Values]);

    public GatewaysAnswer ListGateways() =>
        new(
            decrees.Current,
            decrees.ViewDecree,
            [.. _rows.Values.Select(static row => row.Gateway).Where(static gateway => gateway.Length > 0)]
        );

    public void Write(ref SpanWriter to)
    {
        to.Put(Choice, Shapes.PlaneRecord);
        to.U32((uint)_version);
        to.PutList([.. _rows.Values], Shapes.OrleansRow);
    }

    public bool Read(ref SpanReader from)
    {
        Choice = from.Get(Shapes.PlaneRecord);
        _version = (int)from.U32();
        return from.GetList(Shapes.OrleansRow).All(row => _rows.TryAdd(row.Key, row)) && !from.Failed && HasState;
    }
}
