using Rum.Core;
using Rum.Pager.Common;
using Rum.Pager.Heap;

namespace Rum.Pager.Files;

/// <summary>How an operation ended.</summary>
internal readonly struct FileEnd
{
    private readonly FileRecord _file;
    private readonly PageStatus _status;
    private readonly long _page;

    public FileEnd(FileOperation operation) =>
        (_file, _status, _page, Bytes) = (
            operation.File,
            operation.Status,
            operation.FailedPage,
            operation.Status == PageStatus.Ok ? operation.Length : 0
        );

    /// <summary>It is done.</summary>
    public FileEnd(FileRecord file, long bytes) => (_file, Bytes) = (file, bytes);

    /// <summary>Bytes read or written; 0 where it failed.</summary>
    public long Bytes { get; }

    /// <summary>None: it is done.</summary>
    public RumError Error => _status == PageStatus.Ok ? RumError.None : _file.Directory.ErrorOf(_status, _page);

    /// <summary>Throws what it failed with.</summary>
    public long Result => Error is var error and not RumError.None ? throw new CallException(error, Words) : Bytes;

    private string Words => _file.Directory.Describe(_status, _file, _page);

    /// <summary>Tells a function of C, whose thread finds the words where those of its own calls are.</summary>
    public void InvokeCallback(nint done, nint state)
    {
        RumError error = Error;
        if (error != RumError.None)
            RemoteHeap.SetThreadError(error, Words);
        Host.InvokeCallback(done, state, Bytes, (int)error);
    }

    /// <summary>Keeps the words as those of the calling thread's last failure; returns the code.</summary>
    public RumError Keep()
    {
        RumError error = Error;
        if (error != RumError.None)
            RemoteHeap.SetThreadError(error, Words);
        return error;
    }
}
