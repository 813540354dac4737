using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Native;

namespace Rum;

/// <summary>
/// Turns the error numbers of librum.so into exceptions. Must run on the thread whose call failed: the message is that
/// thread's.
/// </summary>
internal static class RumErrors
{
    /// <summary>Throws for anything but 0.</summary>
    [StackTraceHidden]
    internal static void ThrowOnFailure(int code)
    {
        if (code != 0)
            Throw((RumError)code);
    }

    /// <summary>The exception of this thread's last failure.</summary>
    internal static Exception LastFailure(int code) =>
        // For these two, the library's messages name C functions.
        Create(
            (RumError)code,
            (RumError)code is RumError.NotInitialized or RumError.AlreadyInitialized ? "" : LastMessage()
        );

    /// <summary>Throws the exception of this thread's last failure.</summary>
    [DoesNotReturn, StackTraceHidden]
    internal static void Throw(RumError error) => throw LastFailure((int)error);

    /// <summary>The exception of a code, with its default cause and next step unless they are given.</summary>
    internal static Exception Create(RumError error, string cause, string? next = null) =>
        Of(error, Sentence(cause.Length > 0 ? cause : CauseOf(error), next ?? NextStep(error, cause.Length > 0)));

    /// <summary>The exception of a code, with a complete message.</summary>
    internal static Exception Of(RumError error, string message) =>
        error switch
        {
            RumError.InvalidArgument => new ArgumentException(message),
            RumError.Unavailable or RumError.Timeout or RumError.NotLeader or RumError.StaleView or RumError.Pending =>
                new RumUnavailableException(error, message),
            RumError.ShardLost => new ShardLostException(error, message),
            RumError.OutOfMemory => new OutOfRemoteMemoryException(error, message),
            RumError.NotFound => new SegmentNotFoundException(error, message),
            RumError.AlreadyExists => new SegmentExistsException(error, message),
            RumError.SegmentBusy => new SegmentBusyException(error, message),
            RumError.SegmentChanged => new SegmentChangedException(error, message),
            RumError.ReadOnly => new SegmentReadOnlyException(error, message),
            RumError.SessionExpired or RumError.Fenced => new SessionExpiredException(error, message),
            RumError.PinBudgetExceeded => new PinBudgetExceededException(error, message),
            RumError.UserfaultfdUnavailable => new UserfaultfdUnavailableException(error, message),
            RumError.BadConfiguration or RumError.UnknownSilo or RumError.Incompatible => new RumConfigurationException(
                error,
                message
            ),
            _ => new RumException(error, message),
        };

    private static unsafe string LastMessage() => Marshal.PtrToStringUTF8((nint)LibRum.rum_last_error()) ?? "";

    private static string Sentence(string cause, string next) =>
        next.Length == 0 ? cause
        : cause.EndsWith('.') ? $"{cause} {next}"
        : $"{cause}. {next}";

    private static string CauseOf(RumError error) =>
        error switch
        {
            RumError.InvalidArgument => "An argument is out of range.",
            RumError.NotInitialized => "There is no RUM session in this process.",
            RumError.AlreadyInitialized => "This process already has a RUM session.",
            RumError.BadConfiguration => "A setting is invalid.",
            RumError.Unavailable => "No silo answered.",
            RumError.OutOfMemory => "The silos are out of memory.",
            RumError.NotFound => "No segment has that key.",
            RumError.AlreadyExists => "A segment with that key exists.",
            RumError.SegmentBusy => "Another session has the segment open for writing.",
            RumError.SessionExpired =>
                "The silos restarted or the session's lease expired, so its anonymous memory is gone.",
            RumError.ShardLost => "No replica of the page is left.",
            RumError.BadPointer => "RUM did not allocate the address, or it was already freed.",
            RumError.UserfaultfdUnavailable => "userfaultfd is not permitted or too old here.",
            RumError.PinBudgetExceeded => "The local cache cannot hold that many pinned pages.",
            RumError.ReadOnly => "The segment is open read-only.",
            RumError.Timeout => "A page was not available within the fault timeout.",
            RumError.UnknownSilo => "The cluster has no such silo.",
            RumError.Incompatible => "Client and silo use different protocol versions.",
            RumError.Fenced => "A later writer opened the segment.",
            RumError.SegmentChanged => "The name has changed since the draft was begun.",
            _ => "RUM failed.",
        };

    // Where the next step depends on the cause, whoever explains that names the step too.
    private static string NextStep(RumError error, bool isExplained) =>
        error switch
        {
            RumError.NotInitialized => "Call RumMemory.Init() or RumClient.ConnectAsync() first.",
            RumError.AlreadyInitialized => "Use the existing session, or end it first.",
            RumError.Unavailable when !isExplained =>
                "Is one running? 'rum silo run --dev' starts one here; 'rum status' shows what is missing.",
            RumError.OutOfMemory when !isExplained =>
                "Free segments or add a silo; 'rum status' shows the free capacity.",
            RumError.AlreadyExists when !isExplained => "Open it, or delete it first.",
            RumError.SegmentBusy when !isExplained =>
                "Open it with RumAccess.Read, or wait until the other session closes it or its lease ends.",
            RumError.SessionExpired or RumError.Fenced =>
                "Dispose the client and reconnect; with AddRumClient, only open the segment again.",
            RumError.ShardLost => "See 'rum status'; restore the segment from a snapshot, or delete it.",
            RumError.PinBudgetExceeded => "Dispose other pins, pin less at once, or raise CacheBytes.",
            RumError.ReadOnly => "Ordinary segments are written with RumAccess.Write, and published ones as drafts.",
            RumError.UnknownSilo => "'rum status' lists the silos.",
            RumError.Internal => "Please report this with the message.",
            _ => "",
        };
}
