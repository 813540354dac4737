using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;
using static Rum.Pager.Linux.PageMapBits;

namespace Rum.Pager.Jobs;

/// <summary>
/// The pager's side of eviction by copying (Preload/copying.h). A direct system call can change a mapping
/// between the mover's check and its mremap. That ends the batch, so only the last run can hold pages that the pager
/// did not choose. If the program moved them there, they are put back. If it mapped them anew, they are lost.
/// </summary>
internal sealed unsafe class CopiedRuns(ControlArea control, Userfaultfd faults, int pageMap, RemoteMarkers markers)
{
    // The pages of a last run, whose images stay in the control area until the next batch.
    private readonly List<(int Index, long Page, bool WasMovedHere)> _doubtful = [];
    private uint _confirmed;
    private bool _hasLoss;

    /// <summary>Whether <see cref="Restore"/> has work.</summary>
    internal bool HasImages => _doubtful.Count > 0;

    /// <summary>The page to which the kernel has moved the mover's run, or 0.</summary>
    internal long FindLanded()
    {
        long landing = control.Landing;
        Span<ulong> entry = [0];
        if (landing != 0)
            ProcFile.Read(pageMap, MemoryMarshal.AsBytes(entry), landing * sizeof(ulong));
        return (entry[0] & (Shared | WriteProtected)) == Shared ? 0 : landing;
    }

    /// <summary>The kernel has reported a run, which therefore came from a registered mapping.</summary>
    internal void Confirm() => _confirmed++;

    internal void EndBatch()
    {
        bool isUnregistered = control.Runs != _confirmed;
        _confirmed = control.Runs;
        for ((int i, int end) = control.TakeDoubtfulRun(); i < end; i++)
        {
            if (control.OutcomeOf(i) != PageOutcome.Copied)
                continue;
            // The mover may have marked another mapping, or have taken the markers of one that was moved here.
            markers.AddUnmarked(control.PageOf(i));
            if (isUnregistered)
                _hasLoss |= new ReadOnlySpan<byte>(control.ImageOf(i), Layout.PageSize).ContainsAnyExcept((byte)0);
            else
                _doubtful.Add((i, control.PageOf(i), false));
        }
    }

    /// <summary>Whether stores were lost since the last call, so that the process must not go on.</summary>
    internal bool TakeLoss()
    {
        (bool hadLoss, _hasLoss) = (_hasLoss, false);
        return hadLoss;
    }

    internal void Follow(MappingChange change)
    {
        for (int i = _doubtful.Count - 1; i >= 0; i--)
        {
            (int index, long page, bool wasMovedHere) = _doubtful[i];
            if (!wasMovedHere)
                _doubtful[i] = (index, page, change.Fills(page, 1));
            else if (change.Empties(page, 1) && change.Kind == ChangeKind.Remap)
                _doubtful[i] = (index, page - change.First + change.To, true);
            else if (change.Empties(page, 1))
                _doubtful.RemoveAt(i);
        }
    }

    /// <summary>Puts back the pages that should be resident and are not, once the kernel has reported all.</summary>
    internal void Restore(PageTable table)
    {
        if (!HasImages || faults.HasUnreadChange())
            return;
        for (; HasImages; _doubtful.RemoveAt(_doubtful.Count - 1))
        {
            (int index, long page, bool wasMovedHere) = _doubtful[^1];
            if (!wasMovedHere || table[page].Place != PagePlace.Resident)
                continue;
            long result = faults.CopyPages((nint)(page << Layout.PageShift), control.ImageOf(index), Layout.PageSize);
            if (result is -PagerNative.Eagain or -PagerNative.Enomem)
                return;
        }
    }
}
