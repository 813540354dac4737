using Rum.Core;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>One address space of the job, from its joining to its exit or exec.</summary>
internal sealed class JobProcess : IDisposable
{
    private readonly int _statm;

    /// <summary>Takes over the descriptors, in the order of <see cref="JoinFile"/>.</summary>
    internal JobProcess(ReadOnlySpan<int> files, ControlArea control, JoinFlags flags, PageTable table, Family family)
    {
        Faults = Userfaultfd.Adopt(files[(int)JoinFile.Faults]);
        PagerNative.Close(files[(int)JoinFile.Control]);
        PageMap = files[(int)JoinFile.PageMap];
        Smaps = files[(int)JoinFile.Smaps];
        _statm = files[(int)JoinFile.Statm];
        (Control, Flags, Table, Family) = (control, flags, table, family);
        // The link reads /proc/PID/task/TID/statm.
        string[] path = (new FileInfo($"/proc/self/fd/{_statm}").LinkTarget ?? "").Split('/');
        Id = path is ["", "proc", var id, ..] ? id : "?";
        Stderr = new(files.Length > (int)JoinFile.Stderr ? files[(int)JoinFile.Stderr] : -1, Id);
        family.Members++;
    }

    internal string Id { get; }

    internal JoinFlags Flags { get; }

    internal Userfaultfd Faults { get; }

    internal ControlArea Control { get; }

    internal PageTable Table { get; }

    internal Family Family { get; }

    internal ProcessStderr Stderr { get; }

    internal int PageMap { get; }

    internal int Smaps { get; }

    /// <summary>Resident anonymous pages as the kernel counts them, paged or not.</summary>
    internal long AnonymousPages => ProcFile.AnonymousPages(_statm);

    /// <summary>Pages that it may map while it is not watched.</summary>
    internal long Allowance { get; set; }

    /// <summary>Whether its mappings are registered.</summary>
    internal bool IsWatched { get; set; }

    /// <summary>Anonymous pages that were not in the table after the last search for mappings.</summary>
    internal long UnpagedPages { get; set; }

    /// <summary>Its table was copied for a child, so no page may leave before the kernel has forked.</summary>
    internal bool IsForking { get; set; }

    /// <summary>Whether its userfaultfd may have messages.</summary>
    internal bool IsReadable { get; set; }

    /// <summary>Whether it has exited. Fetches and faults may still name it.</summary>
    internal bool IsGone { get; private set; }

    /// <summary>The pages that the mover is taking away; <see cref="BatchPages"/> of them.</summary>
    internal long[] Batch { get; } = new long[ControlHeader.BatchPagesMax];

    internal int BatchPages { get; set; }

    /// <summary>Whether events may be read: see preload/protocol.h.</summary>
    internal bool TakesEvents => BatchPages == 0 || Control.Batch is BatchState.Dropping or BatchState.Dropped;

    /// <summary>Its batch has outlasted a check, as when the process is stopped.</summary>
    internal bool IsSlow { get; set; }

    /// <summary>Makes each touch of a page raise SIGBUS. Before Linux 6.6 the process is sent that signal.</summary>
    internal void Poison(long page)
    {
        const int sigbus = 7;
        long result = Faults.PoisonPages((nint)(page << Layout.PageShift), Layout.PageSize);
        if (result == -PagerNative.Einval && int.TryParse(Id, out int id))
            _ = PagerNative.Kill(id, sigbus);
    }

    public void Dispose()
    {
        IsGone = true;
        Family.Members--;
        Table.Dispose();
        Faults.Dispose();
        Control.Dispose();
        Stderr.Dispose();
        PagerNative.Close(PageMap);
        PagerNative.Close(Smaps);
        PagerNative.Close(_statm);
    }
}

/// <summary>Processes that may share resident pages, because they were forked from one another.</summary>
internal sealed class Family
{
    internal int Members { get; set; }

    internal bool Shares => Members > 1;
}
