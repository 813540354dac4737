using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>
/// Reads the messages of a process's userfaultfd, also while its mover works. A change of the mappings then stops the
/// mover, and is withheld until the pager knows which pages were moved before it.
/// </summary>
internal sealed unsafe class ProcessMessages(Userfaultfd faults, ControlArea control)
{
    private readonly UserfaultfdAbi.Message[] _messages = new UserfaultfdAbi.Message[16];
    private int _withheld;

    /// <summary>Whether there may be messages.</summary>
    internal bool IsReadable
    {
        get => field || HasChange;
        set;
    }

    /// <summary>Whether a change is withheld. The kernel no longer knows of it, so nothing may be installed.</summary>
    internal bool HasChange => _withheld > 0;

    /// <summary>Valid until the next call.</summary>
    internal ReadOnlySpan<UserfaultfdAbi.Message> Read(bool isMoverBusy)
    {
        if (isMoverBusy && (HasChange || !control.TryEnterGate()))
            return [];
        int count = HasChange ? _withheld : ReadNow();
        bool withholds = false;
        for (int i = 0; isMoverBusy && i < count; i++)
            withholds |= _messages[i].Event != UserfaultfdAbi.EventPagefault;
        if (isMoverBusy || HasChange)
            control.LeaveGate(closed: withholds);
        _withheld = withholds ? count : 0;
        return _messages.AsSpan(0, count - _withheld);
    }

    private int ReadNow()
    {
        int count;
        fixed (UserfaultfdAbi.Message* messages = _messages)
            count = Math.Max(faults.ReadNow(messages, _messages.Length), 0);
        IsReadable = count == _messages.Length;
        return count;
    }
}
