using Rum.Core;
using Rum.Native;

namespace Rum;

/// <summary>
/// A structure in a segment that keeps part of its state locally, and so takes over flush and refresh.
/// </summary>
internal interface ISegmentContent
{
    /// <summary>Another handle of the same mapping uses it too.</summary>
    void Attach(RumSegment handle);

    /// <summary>A handle is being disposed. Returns whether others remain.</summary>
    bool Detach(RumSegment handle);

    ValueTask FlushAsync(CancellationToken cancellationToken);

    /// <summary>Blocks.</summary>
    void Refresh();
}

/// <summary>The contents that all handles of a segment in this process share. They are flushed when it exits.</summary>
internal static class SegmentContents
{
    // Longer than a failover takes.
    private static readonly TimeSpan s_exitStall = TimeSpan.FromSeconds(5);

    private static readonly Dictionary<(object Session, SegmentId Id), Shared> All = [];

    static SegmentContents() => AppDomain.CurrentDomain.ProcessExit += static (_, _) => FlushAtExit();

    /// <summary>The content of a handle's segment, which is opened if this is the first handle.</summary>
    internal static ISegmentContent Share(RumSegment handle, Func<ISegmentContent> open)
    {
        while (true)
        {
            Shared? shared;
            bool isOpen;
            lock (All)
            {
                isOpen = All.TryGetValue(KeyOf(handle), out shared);
                if (shared is null)
                    All[KeyOf(handle)] = shared = new(handle, open);
            }
            ISegmentContent content = ValueOf(shared, handle);
            lock (content)
            {
                // The last other handle may just have been disposed.
                lock (All)
                    if (All.GetValueOrDefault(KeyOf(handle)) != shared)
                        continue;
                content.Attach(handle);
                handle.Content = content;
            }
            if (isOpen && handle.IsMappedReadOnly)
                content.Refresh();
            return content;
        }
    }

    internal static void Release(RumSegment handle, ISegmentContent content)
    {
        lock (content)
        {
            if (content.Detach(handle))
                return;
            lock (All)
                All.Remove(KeyOf(handle));
        }
    }

    /// <summary>
    /// Flushes those of a session; null: all named ones. Returns the sorted addresses of their segments, which need
    /// no other flush.
    /// </summary>
    internal static async Task<nint[]> FlushAsync(object? session, CancellationToken cancellationToken)
    {
        Shared[] contents;
        lock (All)
            contents =
            [
                .. All.Where(it =>
                        (session is null ? it.Value.IsNamed : session == it.Key.Session) && it.Value.IsValueCreated
                    )
                    .Select(static it => it.Value),
            ];
        await Task.WhenAll(contents.Select(FlushUnlessClosedAsync)).ConfigureAwait(false);
        return [.. contents.Select(static it => it.Address).Order()];

        async Task FlushUnlessClosedAsync(Shared shared)
        {
            try
            {
                await shared.Value.FlushAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (ObjectDisposedException)
            {
                // Its handle was disposed meanwhile, which flushed it.
            }
        }
    }

    private static ISegmentContent ValueOf(Shared shared, RumSegment handle)
    {
        try
        {
            return shared.Value;
        }
        catch
        {
            lock (All)
                All.Remove(KeyOf(handle));
            throw;
        }
    }

    private static (object, SegmentId) KeyOf(RumSegment handle) => (handle.Session, handle.Id);

    // The flush ends by itself after the fault timeout, as does a writer that holds its lock while a silo is away.
    private static void FlushAtExit()
    {
        Task flush = Task.Run(static () => FlushAsync(null, CancellationToken.None));
        if (Task.WaitAny([flush], s_exitStall) < 0)
        {
            Console.Error.WriteLine(
                "rum: the exit waits until the silos have stored a dictionary. Check 'rum status'."
            );
            Task.WaitAny(flush);
        }
        if (flush.IsCompletedSuccessfully)
            return;
        Console.Error.WriteLine(
            "rum: a dictionary could not be flushed at exit, and may open as of its last flush: "
                + flush.Exception?.InnerException?.Message
        );
        if (Environment.ExitCode == 0)
            Environment.ExitCode = 1;
    }

    // Only a reader's segment is ever mapped again, and that has nothing to flush.
    private sealed class Shared(RumSegment first, Func<ISegmentContent> open) : Lazy<ISegmentContent>(open)
    {
        internal nint Address { get; } = first.Address;

        internal bool IsNamed { get; } = !first.Key.IsAnonymous;
    }
}
