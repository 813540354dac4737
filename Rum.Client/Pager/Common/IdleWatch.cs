using System.Runtime.InteropServices;
using Rum.FastPath.Linux;

namespace Rum.Pager.Common;

/// <summary>struct rum_idle_watch of Native/host.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct IdleWatch
{
    internal const int CpuWords = Scheduling.CpusMax / 64;
    internal const int LanesMax = 16;

    /// <summary>What <see cref="Host.WatchIdle"/> returns.</summary>
    internal const int Left = 0,
        Refused = 1,
        Stranded = 2;

    internal long Faults;
    internal fixed ulong Cpus[CpuWords];
    internal int Pager;
    internal int Call;
    internal int On;
    internal int Lanes;
    internal fixed int Uffds[LanesMax];
}
