namespace Rum.FastPath.Drivers;

/// <summary>A data plane that one thread polls while there is traffic, and waits for otherwise.</summary>
internal interface IPollable : IDisposable
{
    /// <summary>Frames handled that make it worth spinning for the next one.</summary>
    long PageFrames { get; }

    /// <summary>Of those, frames that a program waits for.</summary>
    long ClientFrames { get; }

    /// <summary>Pages that programs have read, where it knows that.</summary>
    long PagesRead => 0;

    /// <summary>One step; returns how much there was to do.</summary>
    int Poll(long nowNs);

    /// <summary>Fills in what to block on, that of <see cref="WakeUp"/> first; returns how many, or -1.</summary>
    int WaitDescriptors(Span<int> descriptors);

    /// <summary>How long the thread may block, in nanoseconds.</summary>
    long WaitNs(long nowNs);

    /// <summary>Announces blocking. False: do not block. Either way <see cref="FinishWait"/> follows.</summary>
    bool PrepareWait();

    /// <summary>Ends the announcement. <paramref name="woken"/>: the first descriptor was readable.</summary>
    void FinishWait(bool woken);

    /// <summary>Ends a wait. Any thread.</summary>
    void WakeUp();
}
