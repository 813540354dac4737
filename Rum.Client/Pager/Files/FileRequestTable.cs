using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

/// <summary>The requests that files have at the silos, and giving up those that aren't answered.</summary>
internal sealed unsafe class FileRequestTable(OperationScheduler operations, IPageChannel channel, PageBuffers buffers)
{
    private const long WaitNs = 1_000_000_000;

    private const long TakeOverNsMax = 15_000_000_000;

    private readonly FileRequest[] _requests = FreeList(channel.Capacity);
    private int _free;

    /// <summary>Requests at the silos.</summary>
    public int Count { get; private set; }

    /// <summary>The time that new requests are stamped with.</summary>
    public long NowNs { get; set; }

    public ref FileRequest this[int index] => ref _requests[index];

    public int Take(FileOperation? operation, FileStep step, RemoteDirectory directory, long page, int count)
    {
        int index = _free;
        if (index < 0)
            return -1;
        _free = _requests[index].Next;
        _requests[index] = new FileRequest
        {
            Operation = operation,
            Step = step,
            Directory = directory,
            Page = page,
            Left = count,
            SinceNs = NowNs,
        };
        if (operation is not null)
            operation.Requests++;
        Count++;
        return index;
    }

    public void End(int index)
    {
        FileOperation? operation = _requests[index].Operation;
        TakeBack(index);
        if (operation is not null)
            operations.EndIfDone(operation);
    }

    /// <summary>The request could not be begun after all.</summary>
    public FileTurn TakeBack(int index)
    {
        ref FileRequest request = ref _requests[index];
        if (request.Own != null)
            buffers.Give(request.Own);
        if (request.Operation is { } operation)
            operation.Requests--;
        request = new FileRequest { Next = _free };
        _free = index;
        Count--;
        return FileTurn.NoRoom;
    }

    /// <summary>Whether pages are being dropped, or written. Seldom asked, so it looks at all requests.</summary>
    public bool IsUnderWay(RemoteDirectory directory, long page, int count, bool drops)
    {
        foreach (ref readonly FileRequest request in _requests.AsSpan())
        {
            if (
                request.Directory != directory
                || (
                    drops ? request.Step != FileStep.Drop : request.Step is not (FileStep.Write or FileStep.ReadToWrite)
                )
            )
                continue;
            if (request.Page < page + count && request.Page + request.Pages > page)
                return true;
        }
        return false;
    }

    /// <summary>
    /// Cuts what comes next to whole pages, <paramref name="most"/> at most, or to a part of one; returns where in its
    /// page it begins.
    /// </summary>
    public static int PartOf(FileOperation operation, ref long bytes, int most, out int count)
    {
        int skip = (int)((operation.Offset + operation.Next) & (Layout.PageSize - 1));
        count = skip == 0 ? (int)Math.Min(bytes >> Layout.PageShift, most) : 0;
        if (count > 0)
            bytes = (long)count << Layout.PageShift;
        else
            (bytes, count) = (Math.Min(bytes, Layout.PageSize - skip), 1);
        return skip;
    }

    /// <summary>
    /// Gives up what is late, and what is for a revoked directory, which silos no longer answer. Returns whose request
    /// has waited longest, if that is long.
    /// </summary>
    public RemoteDirectory? CheckWaiting(long nowNs, long timeoutNs, out long page, out long waitedNs)
    {
        RemoteDirectory? oldest = null;
        (page, waitedNs) = (0, 0);
        for (int i = 0; i < _requests.Length; i++)
        {
            ref FileRequest request = ref _requests[i];
            if (request.Directory is null)
                continue;
            bool takesOver = request.Step == FileStep.TakeOver;
            long waited = nowNs - Math.Max(request.SinceNs, takesOver ? channel.TakeOverProgressNs((ulong)i) : 0);
            long most =
                timeoutNs > 0 ? timeoutNs
                : takesOver ? TakeOverNsMax
                : long.MaxValue;
            if (request.Directory.IsRevoked)
                request.Operation?.Fail(PageStatus.Fenced, request.Page);
            if (waited >= most || request.Directory.IsRevoked)
            {
                if (takesOver)
                    GiveUpTakeOver(i);
                else
                    channel.Cancel((ulong)i);
            }
            else if (waited > waitedNs)
            {
                (oldest, page, waitedNs) = (request.Directory, request.Page, waited);
            }
        }
        return waitedNs >= WaitNs ? oldest : null;
    }

    /// <summary>Fails and cancels all that is under way.</summary>
    public void FailAll(PageStatus why)
    {
        for (int i = 0; i < _requests.Length; i++)
        {
            if (_requests[i].Directory is null)
                continue;
            _requests[i].Operation?.Fail(why, _requests[i].Page);
            if (_requests[i].Step == FileStep.TakeOver)
                GiveUpTakeOver(i);
            else
                channel.Cancel((ulong)i);
        }
        operations.LookAgain();
        operations.PageReleased();
    }

    private void GiveUpTakeOver(int index)
    {
        ref FileRequest request = ref _requests[index];
        request.Directory!.Silent = channel.TakeOverWaitsFor((ulong)index);
        // Nothing is heard of it any more.
        channel.Cancel((ulong)index);
        request.Operation!.Fail(PageStatus.TimedOut, 0);
        End(index);
    }

    private static FileRequest[] FreeList(int count)
    {
        var requests = new FileRequest[count];
        for (int i = 0; i < count; i++)
            requests[i].Next = i + 1 < count ? i + 1 : -1;
        return requests;
    }
}
