namespace Rum.FastPath.Drivers.Dpdk;

/// <content>Recovery from a reset, which a virtual function needs after that of its physical function.</content>
internal sealed unsafe partial class DpdkPort
{
    private NativePortSetup _setup;

    // Invariant: while it is set, only TryRecover calls the driver. Other callers check it under one of the gates.
    private volatile bool _resetting;

    /// <summary>Raised after a reset: the queues are new, and so are their interrupts.</summary>
    internal event Action? Recovered;

    /// <summary>Resets and restarts the port if its driver has asked for that. False: try again. One thread.</summary>
    internal bool TryRecover()
    {
        if (NativeMethods.rum_dpdk_take_reset(Id) == 0 && !_resetting)
            return true;
        _resetting = true;
        foreach (Lock gate in (Lock[])[_linkGate, _interruptGate, .. _receiveGates, .. _sendGates])
            gate.EnterScope().Dispose();
        NativePortSetup setup = _setup;
        if (NativeMethods.rum_dpdk_reset(Id, &setup, _pools!.Receive, Mac) < 0)
            return false;
        _accepted.Clear();
        _resetting = false;
        Recovered?.Invoke();
        return true;
    }
}
