using System.Runtime.InteropServices;

namespace Rum.Session;

/// <summary>Keeps the calls to one silo from taking all wait threads. The caller locks.</summary>
internal sealed class SiloShares(int callsMax)
{
    private readonly Dictionary<int, (int Admitted, Queue<WaitCall>? Waiting)> _silos = [];

    /// <summary>False: the call waits until <see cref="End"/> returns it.</summary>
    internal bool TryAdmit(WaitCall call)
    {
        ref var silo = ref CollectionsMarshal.GetValueRefOrAddDefault(_silos, call.Silo, out _);
        bool isAdmitted = call.Silo == 0 || silo.Admitted < callsMax;
        if (isAdmitted)
            silo.Admitted++;
        else
            (silo.Waiting ??= new()).Enqueue(call);
        return isAdmitted;
    }

    /// <summary>Returns the call that is admitted in place of one that has ended, if any.</summary>
    internal WaitCall? End(WaitCall call)
    {
        ref var silo = ref CollectionsMarshal.GetValueRefOrNullRef(_silos, call.Silo);
        if (silo.Waiting?.Count > 0)
            return silo.Waiting.Dequeue();
        silo.Admitted--;
        return null;
    }
}
