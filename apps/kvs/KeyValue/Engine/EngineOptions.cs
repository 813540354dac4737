using System.Globalization;
using Garnet.server;
using Microsoft.Extensions.Logging;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>Garnet's settings for a server of ours.</summary>
internal static class EngineOptions
{
    // Redis's number of them, and its time for a server that doesn't answer.
    private const int DatabasesMax = 16,
        ClusterTimeoutSeconds = 15;

    // How far an index may grow beyond its size: the smallest reaches the engine's own limit, 128 GiB. At the usual
    // 300% writes end their connections, and the store doesn't open again.
    private const int OverflowPercent = 100 << 17;

    /// <summary>Those of a server.</summary>
    public static GarnetServerOptions From(
        KeyValueServerOptions options,
        MemoryPlan plan,
        DatabaseDevices devices,
        ILogger logger
    )
    {
        // Tombstones are kept (below), but no record is used again.
        RevivificationSettings.InChainOnly.RevivifiableFraction = double.Epsilon;
        return new GarnetServerOptions(logger)
        {
            EndPoints = [.. options.Addresses],
            QuietMode = true,
            DeviceFactoryCreator = devices,
            EnableStorageTier = true,
            LogDir = devices.Root,
            CheckpointDir = devices.Root,
            Recover = true,
            FailOnRecoveryError = true,
            // The index and the logs lie in huge pages: with small ones each key costs two misses of the translation
            // buffer more.
            UseNativeAllocator = true,
            LogMemorySize = Size(plan.Log),
            PageSize = Size(plan.Page),
            IndexMemorySize = Size(plan.Index),
            IndexOverflowThreshold = OverflowPercent,
            EnableReadCache = true,
            ReadCacheMemorySize = Size(plan.ReadCache),
            ReadCachePageSize = Size(plan.Page),
            // See ReadAhead.
            EnableScatterGatherGet = false,
            // A record is read with the first request when it isn't larger.
            InitialIORecordSize = "2k",
            // For its side effect: a deleted key keeps its tombstone. Else the engine takes a lone one out of log and
            // index, and a start from an older index finds the key's former value.
            RevivInChainOnly = true,
            EnableAOF = true,
            AofMemorySize = Size(plan.AppendLog),
            AofPageSize = Size(plan.AppendPage),
            // See Commits.
            CommitFrequencyMs = -1,
            // A start finds commits in the log, so they need a file of their own only when the log is cut off.
            FastCommitThrottleFreq = int.MaxValue,
            // A checkpoint that folds over writes to the log itself: the silos hold nothing twice.
            UseFoldOverCheckpoints = true,
            // The index is written again only when the log has grown by a multiple of it.
            FullCheckpointLogInterval = Math.Max(4 * plan.Index, 64L << 20),
            // The index is copied by the thread that begins a checkpoint, see ReadCacheHold.
            CheckpointThrottleFlushDelayMs = -1,
            ObjectLogSegmentSize = Size(ObjectSegments.Bytes),
            // Each read of a collection takes a buffer of 4 MiB; where none is kept, making it is most of the cost.
            BufferPoolMemoryBudget = Size(Math.Max(options.Memory / 8, 64L << 20)),
            EnableCluster = options.ClusterAddress is not null,
            ClusterAnnounceEndpoint = options.ClusterAddress,
            ClusterPassword = options.Password.Length > 0 ? options.Password : null,
            ClusterTimeout = ClusterTimeoutSeconds,
            GossipDelay = 1,
            MaxDatabases = options.ClusterAddress is null ? DatabasesMax : 1,
            AuthSettings = new Users(options.Password),
            TlsOptions = options.Certificate is null ? null : new ServerTls(options.Certificate),
            MetricsSamplingFrequency = 1,
        };
    }

    /// <summary>Makes what further databases take small: each has an index and a log in memory of its own.</summary>
    public static void ShrinkForMore(GarnetServerOptions engine, long memory, LogPages pages)
    {
        MemoryPlan plan = MemoryPlan.ForMore(memory, pages);
        (engine.LogMemorySize, engine.ReadCacheMemorySize, engine.IndexMemorySize) = (
            Size(plan.Log),
            Size(plan.ReadCache),
            Size(plan.Index)
        );
        (engine.AofMemorySize, engine.AofPageSize) = (Size(plan.AppendLog), Size(plan.AppendPage));
    }

    private static string Size(long bytes) => bytes.ToString(CultureInfo.InvariantCulture);
}
