using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Files;

/// <summary>
/// Carries operations on files to the silos: pages go straight between them and the caller's buffer. It has the channel
/// for itself, and is driven by whoever has the gate of <see cref="FileDriver"/>; nothing here blocks, and nothing is
/// allocated for a page.
/// </summary>
internal sealed unsafe class FileEngine : IDisposable
{
    /// <inheritdoc cref="OperationScheduler.OperationsMax"/>
    public const int OperationsMax = OperationScheduler.OperationsMax;

    private const int LandingMax = 256;

    private const int PartsMax = 256;

    private readonly IPageChannel _channel;
    private readonly PageBuffers _buffers = new(LandingMax + PartsMax + 1);
    private readonly OperationScheduler _operations = new();
    private readonly FileRequestTable _requests;
    private readonly FileReads _reads;
    private readonly FileWrites _writes;
    private readonly FilePreparation _preparation;
    private readonly PageCompletion[] _completions = new PageCompletion[64];
    private int _lent;
    private PageStatus _revoked;

    /// <summary>
    /// An engine over a channel. <paramref name="grow"/> is called when a directory wants a larger segment;
    /// <paramref name="defect"/> is a rule that it doesn't keep.
    /// </summary>
    public FileEngine(IPageChannel channel, Action grow, FileDefect defect = FileDefect.None)
    {
        _channel = channel;
        _requests = new FileRequestTable(_operations, channel, _buffers);
        _reads = new FileReads(_requests, channel, _buffers);
        _writes = new FileWrites(_requests, channel, _buffers, defect);
        _preparation = new FilePreparation(_requests, channel, _buffers, grow, defect);
    }

    /// <summary>How long a request waits for its silo; 0: for ever.</summary>
    public long TimeoutNs { get; init; }

    /// <summary>When silos answered last.</summary>
    public long AnsweredNs { get; private set; }

    /// <inheritdoc cref="OperationScheduler.Outstanding"/>
    public int Outstanding => _operations.Outstanding;

    /// <inheritdoc cref="FileRequestTable.Count"/>
    public int Requests => _requests.Count;

    /// <inheritdoc cref="OperationScheduler.TryTake"/>
    public FileOperation? TryTake() => _operations.TryTake();

    /// <inheritdoc cref="OperationScheduler.Give"/>
    public void Give(FileOperation operation) => _operations.Give(operation);

    /// <inheritdoc cref="OperationScheduler.Begin"/>
    public void Begin(FileOperation operation) => _operations.Begin(operation);

    /// <inheritdoc cref="OperationScheduler.TakeEnded"/>
    public FileOperation? TakeEnded() => _operations.TakeEnded();

    /// <inheritdoc cref="OperationScheduler.LookAgain"/>
    public void LookAgain() => _operations.LookAgain();

    /// <inheritdoc cref="FileReads.TryReadDirectly"/>
    public bool TryReadDirectly(FileRecord file, long offset, byte* to, long length, out long bytes)
    {
        bytes = 0;
        return _revoked == PageStatus.Ok && _reads.TryReadDirectly(file, offset, to, length, out bytes);
    }

    /// <inheritdoc cref="FileRequestTable.CheckWaiting"/>
    public RemoteDirectory? CheckWaiting(long nowNs, out long page, out long waitedNs) =>
        _requests.CheckWaiting(nowNs, TimeoutNs, out page, out waitedNs);

    /// <summary>
    /// The session is over: everything fails from now on, also what is under way. No view leads this client to silos
    /// that would answer.
    /// </summary>
    public void Revoke()
    {
        _revoked = PageStatus.SessionExpired;
        _requests.FailAll(_revoked);
    }

    /// <summary>Carries on what can be. True: something went on.</summary>
    public bool Step(long nowNs)
    {
        _requests.NowNs = nowNs;
        int count = _channel.Poll(nowNs, _completions);
        if (count > 0)
            AnsweredNs = nowNs;
        for (int i = 0; i < count; i++)
            Complete(ref _completions[i]);
        Lend();
        bool begun = BeginReady();
        if (begun)
            _channel.Submit();
        return begun || count > 0;
    }

    public void Dispose() => _buffers.Dispose();

    private bool BeginReady()
    {
        _operations.WakeWaiting();
        bool any = false;
        while (_operations.Next is { } operation)
        {
            FileTurn turn = Advance(operation);
            if (turn == FileTurn.NoRoom)
                break;
            any = true;
            _operations.EndTurn(turn);
        }
        return any;
    }

    /// <summary>Begins as much of an operation as is its turn.</summary>
    private FileTurn Advance(FileOperation operation)
    {
        if (_revoked != PageStatus.Ok)
            operation.Fail(_revoked, -1);
        else if (operation.File.Directory.IsRevoked)
            operation.Fail(PageStatus.Fenced, -1);
        if (operation.Status != PageStatus.Ok)
            return FileTurn.Begun;
        if (!operation.Prepared && _preparation.Prepare(operation) is var prepared and not FileTurn.Begun)
            return prepared;
        if (
            operation.Page is { } page
            && operation.Status == PageStatus.Ok
            && _preparation.Committed(operation, page) is var committed and not FileTurn.Begun
        )
            return committed;
        if (operation.Status != PageStatus.Ok)
            return FileTurn.Begun;
        if (operation.Looks && operation.Next >= operation.Length)
            return operation.Requests > 0 ? FileTurn.Begun : _reads.BeginLook(operation);
        for (int pages = 0; operation.Next < operation.Length; )
        {
            if (pages >= OperationScheduler.PagesPerTurn)
                return FileTurn.More;
            long place = operation.File.PageOf(operation.Offset + operation.Next, out long together);
            long bytes = Math.Min(together, operation.Length - operation.Next);
            FileTurn turn = operation.Action switch
            {
                FileAction.Read => _reads.Begin(operation, place, ref bytes),
                FileAction.Write => _writes.Begin(operation, place, ref bytes),
                _ => _writes.BeginDrop(operation, place, ref bytes),
            };
            if (turn != FileTurn.Begun)
                return turn;
            operation.Next += bytes;
            pages += (int)Layout.PagesFor(Math.Min(bytes, OperationScheduler.PagesPerTurn << Layout.PageShift));
        }
        return FileTurn.Begun;
    }

    private void Lend()
    {
        for (
            int want = Math.Min(_channel.LandingBuffers, LandingMax);
            _lent < want && _buffers.TryTake(out byte* buffer);
            _lent++
        )
            _channel.Lend(buffer);
    }

    private void Complete(ref PageCompletion completion)
    {
        int index = (int)completion.Cookie;
        ref FileRequest request = ref _requests[index];
        bool good = completion.Status is PageStatus.Ok or PageStatus.Zero;
        if (!good)
        {
            request.Operation?.Fail(completion.Status, completion.Page);
            // It may wait for something, and needs not any more.
            _operations.LookAgain();
            _operations.PageReleased();
        }
        switch (request.Step)
        {
            case FileStep.Read:
                if (good)
                    FileReads.Fill(ref request, ref completion);
                break;
            case FileStep.ReadToWrite when good:
                CopyImage(completion.Image, request.Own);
                TakeLanding(ref completion);
                // The read has ended, so there is room for the write.
                Invariant.Check(_writes.WritePart(index));
                return;
            case FileStep.ReadToWrite or FileStep.Write:
                _writes.EndWrite(ref request, good);
                _operations.PageReleased();
                break;
            case FileStep.Drop:
                _writes.EndDrop();
                _operations.PageReleased();
                break;
            case FileStep.Look when good:
                CopyImage(completion.Image, request.Own);
                FileReads.Judge(request.Operation!, new Span<byte>(request.Own, Layout.PageSize));
                break;
            case FileStep.Table:
                request.Table!.End(completion.Status);
                _operations.LookAgain();
                break;
        }
        TakeLanding(ref completion);
        if (--request.Left == 0)
            _requests.End(index);
    }

    private void TakeLanding(ref PageCompletion completion)
    {
        if (!completion.Lent)
            return;
        _buffers.Give(completion.Image);
        _lent--;
    }

    private static void CopyImage(byte* image, byte* to)
    {
        if (image == null)
            new Span<byte>(to, Layout.PageSize).Clear();
        else if (image != to)
            Buffer.MemoryCopy(image, to, Layout.PageSize, Layout.PageSize);
    }
}
