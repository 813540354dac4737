using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Common;
using Rum.Pager.Heap;

namespace Rum.Pager.Abi;

/// <summary>No exception leaves an entry point: it becomes the thread's last error, and a code or NULL.</summary>
internal static class LastError
{
    /// <summary>Returns 0, or the code of what a call threw.</summary>
    public static int Try(Action call)
    {
        try
        {
            call();
            return 0;
        }
        catch (Exception failure)
        {
            return Set(failure);
        }
    }

    /// <summary>Keeps the failure as the thread's last error and returns its code.</summary>
    public static int Set(Exception failure)
    {
        (RumError error, string words) = failure switch
        {
            CallException known => (known.Error, known.Message),
            _ when ResourceLimits.Explain(failure) is { } limit => (RumError.Internal, $"{limit} ({failure.Message})"),
            _ => (RumError.Internal, $"internal error in RUM, please report it: {failure}"),
        };
        RemoteHeap.SetThreadError(error, words);
        return (int)error;
    }

    /// <summary>The same for calls that return a pointer.</summary>
    public static nint SetAndReturnNull(Exception failure)
    {
        Set(failure);
        return 0;
    }

    /// <summary>Keeps an error without words: the other end has its own for each code.</summary>
    public static int SetCode(RumError error)
    {
        RemoteHeap.SetThreadError(error, "");
        return (int)error;
    }
}
