using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>A failure that a program gets as this errno.</summary>
internal sealed class FileError(int errno) : Exception
{
    public int Number => errno;

    /// <summary>The errno for a failure. What that cannot tell goes to the log.</summary>
    public static int Report(Exception failure)
    {
        if (failure is FileError known)
            return known.Number;
        // A follower has begun a new session since.
        if (failure is RumException { Error: RumError.BadPointer or RumError.NotInitialized })
            return Errno.ESTALE;
        MountLog.Warn(
            failure switch
            {
                RumException { Error: RumError.SessionExpired or RumError.Fenced } =>
                    "the mount's session has ended; run 'rum umount' and 'rum mount' again, or restart its job",
                RumException or ArgumentException => failure.Message,
                _ => $"internal error, please report it: {failure}",
            }
        );
        return (failure as RumException)?.Error switch
        {
            RumError.OutOfMemory => Errno.ENOSPC,
            RumError.Forbidden => Errno.EACCES,
            _ => Errno.EIO,
        };
    }

    /// <summary>Does what no program waits for.</summary>
    public static void Try(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure)
        {
            Report(failure);
        }
    }
}
