using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>What operators have set for the whole cluster.</summary>
internal sealed class ClusterPolicy(DecreeCounter decrees)
{
    /// <summary>Copies of each page of segments that don't ask for a number.</summary>
    public byte DefaultCopies { get; private set; } = 1;

    /// <summary>Whether nobody has chosen the number, so that it rises from one with the second silo.</summary>
    public bool RisesToTwo { get; set; }

    /// <summary>Whether the copies of segments that don't say lie in different racks.</summary>
    public bool DefaultRacks { get; private set; }

    /// <summary>What silos do with who has no key.</summary>
    public SecurityRule Security { get; private set; }

    /// <summary>Whether new segments that are no tenant's belong to the operators.</summary>
    public bool KeepsPrivate { get; private set; }

    /// <summary>The cluster's <see cref="FeatureLevel"/>.</summary>
    public int Level { get; private set; }

    /// <summary>False if the level is that high already.</summary>
    public bool TryRaise(int level)
    {
        if (level <= Level)
            return false;
        Level = level;
        return true;
    }

    public static Refusal? CheckCopies(byte copies) =>
        copies is 0 or > SiloSet.Max
            ? new Refusal(RumError.InvalidArgument, $"a page has 1 to {SiloSet.Max} copies; {copies} were requested.")
            : null;

    public Result Execute(Configure configure)
    {
        if (CheckCopies(configure.Copies) is { } wrong)
            return decrees.Refuse(wrong);
        (DefaultCopies, DefaultRacks, RisesToTwo) = (configure.Copies, configure.AcrossRacks, false);
        return decrees.Done();
    }

    public Result Execute(Secure secure)
    {
        if (Security == secure.Rule)
            return decrees.Done();
        Security = secure.Rule;
        // Silos ask for what is new as soon as the view is.
        decrees.ViewChanged();
        return decrees.Done();
    }

    public Result Execute(KeepPrivate keep)
    {
        KeepsPrivate = keep.On;
        return decrees.Done();
    }

    // What the allocation says, else the cluster's default.
    public bool AcrossRacks(Allocate allocate) =>
        (allocate.Flags & (SegmentFlags.Racks | SegmentFlags.AnyRack)) switch
        {
            SegmentFlags.None => DefaultRacks,
            SegmentFlags asked => asked == SegmentFlags.Racks,
        };

    public void WriteCopies(ref SpanWriter to) => to.Put(new(DefaultCopies, DefaultRacks), Shapes.CopiesRule);

    public bool ReadCopies(ref SpanReader from)
    {
        (DefaultCopies, DefaultRacks) = from.Get(Shapes.CopiesRule);
        return DefaultCopies is > 0 and <= SiloSet.Max;
    }

    public bool ReadLevel(ref SpanReader from)
    {
        Level = from.UpTo(FeatureLevel.Supported);
        return Level != FeatureLevel.Released;
    }

    public bool ReadPrivacy(ref SpanReader from)
    {
        KeepsPrivate = from.Bool();
        return !from.Failed;
    }

    public bool ReadSecurity(ref SpanReader from)
    {
        Security = from.Get(Shapes.ChosenSecurity);
        return !from.Failed;
    }
}
