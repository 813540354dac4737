namespace Rum.Simulation.Cluster;

/// <summary>What may happen in a run beside what always may.</summary>
[Flags]
internal enum ClusterTrouble
{
    None = 0,

    /// <summary>Clients die, or stand still for longer than their lease.</summary>
    Clients = 1,

    /// <summary>All silos end at the same moment, and with them every page.</summary>
    PowerCuts = 2,

    /// <summary>Nothing happens but that frames between two machines are lost, for as long as the run lasts.</summary>
    BadLink = 4,

    /// <summary>Snapshots are made all the time, of memory whose writers flush each page.</summary>
    Snapshots = 8,

    /// <summary>Wall clocks are set, and virtual machines are suspended with their clocks.</summary>
    Clocks = 16,

    /// <summary>All frames are sealed, by keys that processes make anew when they start.</summary>
    Keys = 32,

    /// <summary>The cluster begins with one copy, and its number changes all the time.</summary>
    Copies = 64,

    /// <summary>Silos stop only with a permit, tenants change, and the named segment is sparse.</summary>
    Operators = 1024,
}
