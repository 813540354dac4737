using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>What the .NET API asks about its surroundings. Not part of the C ABI.</summary>
internal static unsafe class HostingExports
{
    [UnmanagedCallersOnly(EntryPoint = "rum_client_probe")]
    private static int Probe(int patienceMs, int* serving, int* dead)
    {
        try
        {
            CouncilSession session = ProcessRuntime.Current.Council;
            var patience = TimeSpan.FromMilliseconds(patienceMs);
            session.Probe(patience);
            // The view does not tell: a silo is marked dead only if other silos have copies of its shards.
            CouncilAnswer answer = session.Query(new Describe { WithDetails = false }, patience);
            MemberStatus[] silos = answer is StatusAnswer described
                ? [.. described.Status.Members.Where(static silo => silo.Member.State != MemberState.Left)]
                : throw new CallException(RumError.Unavailable, $"the council gave no status: {answer.Message}");
            *dead = silos.Count(static silo => silo.Member.State == MemberState.Silent || silo.SilentMs > 0);
            *serving = silos.Length - *dead;
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_lease_ms")]
    private static int LeaseMs() => ProcessRuntime.IfStarted?.Council.LeaseMs ?? 0;

    [UnmanagedCallersOnly(EntryPoint = "rum_client_flush_progress")]
    private static long FlushProgress() => ProcessRuntime.FlushProgress;

    [UnmanagedCallersOnly(EntryPoint = "rum_client_may_fault")]
    private static int MayFault(nint address, long length) =>
        ProcessRuntime.IfStarted?.MayFault(address, length) == true ? 1 : 0;
}
