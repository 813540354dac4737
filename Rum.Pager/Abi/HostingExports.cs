using System.Runtime.InteropServices;
using Rum.Core.Council;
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
            session.Probe(TimeSpan.FromMilliseconds(patienceMs));
            IReadOnlyList<Member> silos = session.View.Members;
            *serving = silos.Count(static silo => silo.State is MemberState.Up or MemberState.Draining);
            *dead = silos.Count(static silo => silo.State == MemberState.Silent);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_may_fault")]
    private static int MayFault(nint address, long length) =>
        ProcessRuntime.IfStarted?.MayFault(address, length) == true ? 1 : 0;
}
