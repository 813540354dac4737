using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>
/// The NUMA policy of the pager's thread, by which the kernel allocates the pages that it installs. A mapping's own
/// policy (mbind) takes precedence.
/// </summary>
internal sealed class NodePolicy(Dictionary<int, int> nodeOfCpu)
{
    private int _node = -1;

    /// <summary>Null with one node, with a policy from the user, or with a seccomp filter, which could kill.</summary>
    internal static NodePolicy? Open() =>
        NumaTopology.Read().Nodes is { Count: > 1 } nodes && !ProcessRights.IsFiltered() && !MemoryPolicy.IsSet
            ? new((from node in nodes from cpu in node.Cpus select (cpu, node.Number)).ToDictionary())
            : null;

    internal int NodeOfThread(int thread) => nodeOfCpu.GetValueOrDefault(CpuPlacement.CpuOf(thread), -1);

    internal void Prefer(int node)
    {
        if (node >= 0 && node != _node)
            MemoryPolicy.PreferForThread(_node = node);
    }
}
