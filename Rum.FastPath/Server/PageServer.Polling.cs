namespace Rum.FastPath.Server;

/// <content>For an owner that drives all engines on its one thread, as tests and the simulator do.</content>
internal sealed partial class PageServer
{
    /// <summary>
    /// One step: carries out what is in the mailbox, handles a burst from each driver, sends the answers. Returns how
    /// much there was; 0 means that there was nothing to do. <paramref name="nowNs"/> is a monotonic clock in
    /// nanoseconds.
    /// </summary>
    public int Poll(long nowNs)
    {
        int done = 0;
        foreach (PageEngine engine in _engines)
            done += engine.Poll(nowNs);
        return done;
    }

    /// <summary>How long the owner may block, in nanoseconds; <see cref="long.MaxValue"/>: nothing is due.</summary>
    public long WaitNs(long nowNs)
    {
        long waitNs = long.MaxValue;
        foreach (PageEngine engine in _engines)
            waitNs = Math.Min(waitNs, engine.WaitNs(nowNs));
        return waitNs;
    }

    /// <summary>
    /// Descriptors of all drivers and the mailbox; at most one more than there are drivers. -1: don't block.
    /// </summary>
    public int WaitDescriptors(Span<int> descriptors) => _engines.Length == 1 ? First.WaitDescriptors(descriptors) : -1;

    /// <summary>
    /// Announces blocking. False: there is something to do, don't block. Either way <see cref="FinishWait"/> follows.
    /// </summary>
    public bool PrepareWait()
    {
        bool idle = true;
        foreach (PageEngine engine in _engines)
            idle &= engine.PrepareWait();
        return idle;
    }

    /// <summary>
    /// Ends the announcement. <paramref name="woken"/>: the first of <see cref="WaitDescriptors"/>, the mailbox's, was
    /// readable.
    /// </summary>
    public void FinishWait(bool woken)
    {
        foreach (PageEngine engine in _engines)
            engine.FinishWait(woken);
    }

    /// <summary>Has the data threads look at their drivers, should they sleep. Any thread.</summary>
    public void WakeUp() => Array.ForEach(_engines, static one => one.WakeUp());
}
