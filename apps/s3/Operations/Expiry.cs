using Microsoft.Extensions.Logging;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>Carries out buckets' lifecycles: looks through them each hour, and deletes what is due.</summary>
internal sealed class Expiry(ObjectStore store, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private const int AtOnce = 1000;

    private static readonly TimeSpan Every = TimeSpan.FromHours(1);

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Begins.</summary>
    public void Start() => _running = Task.Run(RunAsync);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    /// <summary>Deletes what is due now; how much that was.</summary>
    public async Task<int> PassAsync()
    {
        int deleted = 0;
        foreach (
            (Bucket bucket, string? document) in store.Metadata.Read(static tables =>
                tables.Buckets().ConvertAll(one => (one, tables.Setting(one, SettingOperations.Lifecycle)))
            )
        )
        {
            if (document is null)
                continue;
            foreach (LifecycleRule rule in RulesOf(bucket, document))
                deleted += await ApplyAsync(bucket, rule);
        }
        return deleted;
    }

    // An earlier release may have stored rules that are refused today. They must not stop the other buckets' rules.
    private IReadOnlyList<LifecycleRule> RulesOf(Bucket bucket, string document)
    {
        try
        {
            return LifecycleRule.Parse(XmlText.Read(document));
        }
        catch (S3Error e)
        {
            S3Log.LifecycleSkipped(logger, bucket.Name, e.Message);
            return [];
        }
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                int deleted = await PassAsync();
                if (deleted > 0)
                    S3Log.Expired(logger, deleted);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                if (!_stop.IsCancellationRequested)
                    S3Log.NotExpired(logger, e.Message);
            }
            await Task.Delay(Every, time, _stop.Token).ContinueWith(static _ => { }, TaskScheduler.Default);
        }
    }

    private async Task<int> ApplyAsync(Bucket bucket, LifecycleRule rule)
    {
        DateTimeOffset now = time.GetUtcNow();
        byte[] prefix = Listing.Bytes(rule.Prefix);
        int deleted = 0;
        StoredObject? last = null;
        while (!_stop.IsCancellationRequested)
        {
            // A part of the names at a time, so that no reading lasts long.
            (List<(StoredObject Version, bool IsNewest)> due, last) = store.Metadata.Read(tables =>
                Due(tables, bucket, rule, prefix, last, now)
            );
            if (due.Count > 0)
            {
                deleted += await store.CommitAsync(
                    change =>
                    {
                        Bucket found = change.Bucket(bucket.Name);
                        int count = 0;
                        foreach ((StoredObject one, bool isNewest) in due)
                        {
                            // It may have been replaced meanwhile.
                            if (isNewest && change.Newest(found, one.Key)?.Version != one.Version)
                                continue;
                            if (!isNewest && !IsRemovable(change, found, rule, one, now))
                                continue;
                            if (isNewest)
                                change.Delete(found, one.Key, now);
                            else
                                change.Delete(found, one, now);
                            count++;
                        }
                        return count;
                    },
                    frees: true
                );
            }
            if (last is null)
                break;
        }
        return rule.UploadDays is { } days ? deleted + await AbortAsync(bucket, prefix, now, days) : deleted;
    }

    // Decided inside the transaction: a client may have locked this version, or deleted newer ones to make it current.
    private static bool IsRemovable(
        Tables tables,
        Bucket bucket,
        LifecycleRule rule,
        StoredObject version,
        DateTimeOffset now
    )
    {
        if (
            tables.Version(bucket, version.Key, version.VersionName) is not { } fresh
            || fresh.Version != version.Version
            || ObjectLock.Of(fresh.Headers).Protection(now) is not null
        )
            return false;
        IEnumerable<StoredObject> all = tables
            .From(bucket, version.Key)
            .TakeWhile(one => one.Key.AsSpan().SequenceEqual(version.Key));
        if (all.First().Version == version.Version)
            return version.IsDeleteMarker && rule.DeletesLoneMarkers && !all.Skip(1).Any();
        return all.Skip(1)
                .TakeWhile(one => one.Version != version.Version)
                .Where(static one => !one.IsDeleteMarker)
                .Take(rule.OldVersionsKept)
                .Count() == rule.OldVersionsKept;
    }

    private Task<int> AbortAsync(Bucket bucket, byte[] prefix, DateTimeOffset now, int days) =>
        store.CommitAsync(
            change =>
            {
                List<Upload> due = change
                    .Uploads(bucket)
                    .FindAll(upload => upload.Key.AsSpan().StartsWith(prefix) && now >= DayAfter(upload.Created, days));
                foreach (Upload upload in due)
                    change.DeleteUpload(upload);
                return due.Count;
            },
            frees: true
        );

    private static (List<(StoredObject Version, bool IsNewest)> Due, StoredObject? Last) Due(
        Tables tables,
        Bucket bucket,
        LifecycleRule rule,
        byte[] prefix,
        StoredObject? newer,
        DateTimeOffset now
    )
    {
        var due = new List<(StoredObject, bool)>();
        int seen = 0;
        foreach (StoredObject one in tables.From(bucket, newer?.Key ?? prefix, newer?.Version ?? long.MinValue))
        {
            if (!one.Key.AsSpan().StartsWith(prefix))
                return (due, null);
            bool isNewest = newer is null || !newer.Key.AsSpan().SequenceEqual(one.Key);
            bool isDue = isNewest
                ? !one.IsDeleteMarker
                    && ((rule.Days is { } days && now >= DayAfter(one.Created, days)) || now >= rule.Date)
                : rule.OldVersionDays is { } old && now >= DayAfter(newer!.Created, old);
            if (isDue)
                due.Add((one, isNewest));
            else if (isNewest && one.IsDeleteMarker && rule.DeletesLoneMarkers)
                due.Add((one, false));
            newer = one;
            if (++seen == AtOnce)
                return (due, one);
        }
        return (due, null);
    }

    // S3 rounds up to the next midnight. More days than a date can have are never over.
    private static DateTimeOffset DayAfter(DateTimeOffset since, int days) =>
        new DateTimeOffset(since.UtcDateTime.Date, TimeSpan.Zero).AddDays(Math.Min(days, 1_000_000) + 1);
}
