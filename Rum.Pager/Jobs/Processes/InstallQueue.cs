using Rum.Pager.Paging;

namespace Rum.Pager.Jobs;

/// <summary>The runs of pages that a process's mover installs, so that two CPUs allocate and copy pages.</summary>
internal sealed unsafe class InstallQueue(ControlArea control, JobRoom room)
{
    /// <summary>For a smaller process, the buffers would take too much of its memory.</summary>
    internal const int ProcessPagesMin = 4096;

    // A shorter run does not pay for waking the mover.
    private const int PagesMin = 32;

    // Its memory is given back after so many checks without a run.
    private const int IdleChecks = 2;

    private readonly (int Ticket, int Pages)[] _runs = new (int, int)[ControlHeader.InstallsMax];
    private uint _begun,
        _ended;
    private int _checksLeft;

    internal bool IsEmpty => _begun == _ended;

    internal bool HasFinished => !IsEmpty && control.InstallsDone != _ended;

    /// <summary>Whether a run of so many pages can begin now.</summary>
    internal bool Takes(int count) =>
        count >= PagesMin && room.IsBulk && control.CanMove && _begun - _ended < _runs.Length;

    /// <summary>As <see cref="IProcessMemory.TryBeginInstall"/>, for a run that it <see cref="Takes"/>.</summary>
    internal void Begin(long page, byte* images, int count, int ticket, int node)
    {
        _checksLeft = IdleChecks;
        _runs[_begun % _runs.Length] = (ticket, count);
        control.BeginInstall(_begun++, page, images, count, node);
    }

    /// <summary>Reports the runs that are done. Returns whether there were any.</summary>
    internal bool Finish(PageReader reader)
    {
        uint before = _ended;
        for (; HasFinished; _ended++)
        {
            (int ticket, int pages) = _runs[_ended % _runs.Length];
            reader.EndInstall(ticket, (int)Math.Min(control.InstalledBy(_ended), pages));
        }

        return _ended != before;
    }

    /// <summary>Called now and then.</summary>
    internal void Check()
    {
        if (IsEmpty && _checksLeft > 0 && --_checksLeft == 0)
            control.FreeInstallBuffers();
    }
}
