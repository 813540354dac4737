namespace Rum.Pager.Jobs;

/// <summary>
/// What the engine asks of a process and its kernel; the simulator has its own. Errors are those of userfaultfd, as
/// negative numbers. EAGAIN: the mappings are changing, and nothing succeeds until the engine has learned how.
/// </summary>
internal unsafe interface IProcessMemory
{
    const int BatchPagesMax = 128;

    /// <summary>Whether the outcomes of the batch are there.</summary>
    bool HasMoved { get; }

    /// <summary>Maps copies at missing pages of one mapping, and wakes their threads. Returns how many.</summary>
    int Install(long page, byte* images, int count);

    /// <summary>Whether a range lies within one registered mapping.</summary>
    bool IsOneMapping(long page, long count);

    /// <summary>Permits stores, and wakes their threads. Returns 0 on success.</summary>
    int Unprotect(long page, int count);

    /// <summary>Lets the threads that wait for a page fault again.</summary>
    void Wake(long page);

    /// <summary>Makes each touch of a page raise SIGBUS.</summary>
    void Poison(long page);

    /// <summary>Has pages taken away. Until <see cref="EndBatch"/>, no change of the mappings is reported.</summary>
    void BeginBatch(ReadOnlySpan<long> pages);

    PageOutcome OutcomeOf(int index);

    byte* ImageOf(int index);

    void EndBatch();
}
