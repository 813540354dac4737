using Rum.Core;
using Rum.Pager.Common;
using Rum.Pager.Session;

namespace Rum.Pager.Abi;

/// <summary>The one runtime of this process, from rum_init to rum_end.</summary>
internal static class ProcessRuntime
{
    private static readonly Lock Starting = new();

    private static volatile RumRuntime? s_current;

    // The one that rum_end is taking apart.
    private static volatile RumRuntime? s_ending;

    // In place of the other, in a process that has only files.
    private static volatile FileRuntime? s_files;

    public static SessionFiles Files => s_files?.Files ?? Current.Files;

    public static CouncilSession Council => s_files?.Council ?? Current.Council;

    /// <inheritdoc cref="RumRuntime.FlushProgress"/>
    public static long FlushProgress => (s_current ?? s_ending)?.FlushProgress ?? 0;

    public static RumRuntime? IfStarted => s_current;

    public static RumRuntime Current =>
        s_current
        ?? throw new CallException(
            RumError.NotInitialized,
            "RUM is not initialized: call rum_init first, and make no calls after rum_end."
        );

    public static void Start(string? machines)
    {
        lock (Starting)
        {
            RequireNone();
            s_current = RumRuntime.Start(machines);
        }
    }

    /// <inheritdoc cref="FileRuntime.Start"/>
    public static void StartFiles(string name)
    {
        lock (Starting)
        {
            RequireNone();
            s_files = FileRuntime.Start(name);
        }
    }

    /// <inheritdoc cref="End"/>
    public static void EndFiles(Action closeHandles)
    {
        lock (Starting)
        {
            FileRuntime? runtime = s_files;
            s_files = null;
            closeHandles();
            runtime?.End();
        }
    }

    /// <summary>Ends it; <paramref name="closeHandles"/> runs when no call finds it any more.</summary>
    public static void End(Action closeHandles)
    {
        lock (Starting)
        {
            RumRuntime runtime = s_ending = Current;
            s_current = null;
            try
            {
                closeHandles();
                runtime.End();
            }
            finally
            {
                s_ending = null;
            }
        }
    }

    /// <summary>Takes no lock: the thread that has it may never run again. False: changes may be lost.</summary>
    public static bool EndAtExit()
    {
        RumRuntime? runtime = s_current;
        s_current = null;
        bool isFlushed = runtime?.EndAtExit() ?? true;
        return (s_ending?.AwaitEndAtExit(static () => Starting.EnterScope().Dispose()) ?? true) && isFlushed;
    }

    private static void RequireNone()
    {
        if (s_current is not null || s_files is not null)
            throw new CallException(
                RumError.AlreadyInitialized,
                "rum_init was already called; call rum_end before calling it again."
            );
    }
}
