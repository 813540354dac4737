using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.KeyValue;
using Rum.KeyValue.Devices;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum;

/// <summary>
/// Keys and values within a program, larger than its memory and there again when it starts anew: the store of
/// <c>rum-kvs</c> without a server. One process at a time has a store. All members may be called from any thread. By
/// default a call completes when what it wrote or read is stored. A value that is in the silos alone holds the calling
/// thread up for some 40 microseconds.
/// </summary>
public sealed class RumKeyValueStore : IAsyncDisposable
{
    private readonly RumDirectory _directory;
    private readonly SiloStore _files;
    private readonly KeyValueServer _engine;

    private RumKeyValueStore(RumDirectory directory, SiloStore files, KeyValueServer engine) =>
        (_directory, _files, _engine) = (directory, files, engine);

    /// <summary>Cancelled when another process has the store, or its session or pages are lost.</summary>
    public CancellationToken Lost => _files.Lost;

    /// <summary>The error that cancelled <see cref="Lost"/>.</summary>
    internal RumException? LostBecause => _files.LostBecause;

    /// <summary>How many keys there are. The first use reads all keys from the silos.</summary>
    public long Count => _engine.CountKeys();

    /// <summary>
    /// Opens a store, and creates it where there is none. It returns when all that was stored can be read.
    /// </summary>
    /// <exception cref="SegmentBusyException">Another process has it.</exception>
    public static async ValueTask<RumKeyValueStore> OpenAsync(
        RumClient client,
        RumKeyValueStoreOptions? options = null,
        ILoggerFactory? loggers = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        options ??= new RumKeyValueStoreOptions();
        loggers ??= NullLoggerFactory.Instance;
        RumDirectory directory = await client
            .OpenDirectoryAsync(
                options.Directory,
                RumAccess.Write,
                new RumDirectoryOptions { Copies = options.Copies, Wait = options.Wait },
                cancellationToken
            )
            .ConfigureAwait(false);
        SiloStore? files = null;
        try
        {
            files = await SiloStore
                .OpenAsync(
                    directory,
                    client.Options.Lease ?? TimeSpan.FromSeconds(10),
                    loggers.CreateLogger("Rum.KeyValue")
                )
                .ConfigureAwait(false);
            files.IsEmbedded = true;
            var engine = new KeyValueServer(
                new KeyValueServerOptions
                {
                    Memory = options.Memory,
                    Commit = options.Commit,
                    Devices = files,
                },
                loggers
            );
            await Task.Run(engine.Start, CancellationToken.None).ConfigureAwait(false);
            if (files.LostBecause is not { } lost)
                return new RumKeyValueStore(directory, files, engine);
            await engine.DisposeAsync().ConfigureAwait(false);
            throw lost;
        }
        catch
        {
            await CloseAsync(files, directory).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The engine has its own words for a read that failed.
            if (files?.LostBecause is { } lost)
                throw lost;
            throw;
        }
    }

    /// <summary>A key's value, or null.</summary>
    public ValueTask<byte[]?> GetAsync(ReadOnlyMemory<byte> key) =>
        Run(session => Bytes(session.Ask(session.Question(2).Add("GET"u8).Add(key.Span))), writes: false);

    /// <summary>Stores a value; it is forgotten after <paramref name="expires"/>, when that is given.</summary>
    public ValueTask SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan? expires = null)
    {
        ValueTask<bool> set = Run(session => Set(session, key, value, expires, onlyNew: false));
        return set.IsCompletedSuccessfully ? ValueTask.CompletedTask : new ValueTask(set.AsTask());
    }

    /// <summary>Stores a value where there is none. False: there is one.</summary>
    public ValueTask<bool> AddAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, TimeSpan? expires = null) =>
        Run(session => Set(session, key, value, expires, onlyNew: true));

    /// <summary>
    /// The value that there is, else the one that is made now. Of several callers one's value stays, and all get that;
    /// each may have made one.
    /// </summary>
    public async ValueTask<byte[]> GetOrAddAsync(
        ReadOnlyMemory<byte> key,
        Func<ValueTask<byte[]>> make,
        TimeSpan? expires = null
    )
    {
        ArgumentNullException.ThrowIfNull(make);
        byte[]? made = null;
        while (true)
        {
            if (await GetAsync(key).ConfigureAwait(false) is { } there)
                return there;
            made ??= await make().ConfigureAwait(false);
            if (await AddAsync(key, made, expires).ConfigureAwait(false))
                return made;
        }
    }

    /// <summary>
    /// Stores a value if the key has the expected one; null: if there is none. False: it has another.
    /// </summary>
    public ValueTask<bool> CompareExchangeAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte>? expected,
        ReadOnlyMemory<byte> value
    ) =>
        expected is { } old
            ? ChangeIfAsync(key, old, change =>
                change.Begin(4).Add("SET"u8).Add(key.Span).Add(value.Span).Add("KEEPTTL"u8)
            )
            : AddAsync(key, value);

    /// <summary>
    /// The same for what <see cref="GetAsync"/> returned. C# would convert a null array to an empty value.
    /// </summary>
    public ValueTask<bool> CompareExchangeAsync(
        ReadOnlyMemory<byte> key,
        byte[]? expected,
        ReadOnlyMemory<byte> value
    ) => expected is null ? AddAsync(key, value) : CompareExchangeAsync(key, expected.AsMemory(), value);

    /// <summary>Deletes a key. False: there was none.</summary>
    public ValueTask<bool> DeleteAsync(ReadOnlyMemory<byte> key) =>
        Run(session => !session.Ask(session.Question(2).Add("GETDEL"u8).Add(key.Span)).IsNull);

    /// <summary>Lets a key be forgotten after a time from now. False: there is no such key.</summary>
    public ValueTask<bool> ExpireAsync(ReadOnlyMemory<byte> key, TimeSpan expires) =>
        Run(session => Checked(session.Ask(Expire(session.Question(3), key, expires))).Integer == 1);

    /// <summary>The same if the key has the expected value. Like a read, it does not wait for full silos.</summary>
    internal ValueTask<bool> ExpireIfAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> expected, TimeSpan expires) =>
        ChangeIfAsync(key, expected, change => Expire(change.Begin(3), key, expires), writes: false);

    /// <summary>All keys that are there from its beginning to its end, in no order; one may come twice.</summary>
    public async IAsyncEnumerable<byte[]> GetKeysAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        long cursor = 0;
        do
        {
            _files.ThrowIfLost();
            List<byte[]> keys = await Task.Run(Step, cancellationToken).ConfigureAwait(false);
            _files.ThrowIfLost();
            foreach (byte[] key in keys)
                yield return key;
        } while (cursor != 0);

        List<byte[]> Step()
        {
            List<byte[]> keys = [];
            cursor = _engine.Scan(cursor, 1000, (key, _, _) =>
            {
                keys.Add(key.ToArray());
                return true;
            });
            return keys;
        }
    }

    /// <summary>Returns when all that was written so far is in the silos.</summary>
    public async ValueTask FlushAsync()
    {
        await _engine.CommitAsync().ConfigureAwait(false);
        _files.ThrowIfLost();
    }

    /// <summary>Stores what was written, and lets others have the store.</summary>
    public async ValueTask DisposeAsync()
    {
        bool wasLost = Lost.IsCancellationRequested;
        try
        {
            await _engine.DisposeAsync().ConfigureAwait(false);
            if (!wasLost && _files.LostBecause is { } lastCommit)
                throw lastCommit;
        }
        finally
        {
            await CloseAsync(_files, _directory).ConfigureAwait(false);
        }
    }

    private static async Task CloseAsync(SiloStore? files, RumDirectory directory)
    {
        await using (directory.ConfigureAwait(false))
        {
            if (files is not null)
                await files.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static Reply Checked(Reply reply) =>
        reply.IsError ? throw new InvalidOperationException(reply.ToString()) : reply;

    private static byte[]? Bytes(Reply reply) => Checked(reply).IsNull ? null : reply.Text.ToArray();

    private static CommandWriter Expire(CommandWriter begun, ReadOnlyMemory<byte> key, TimeSpan expires) =>
        begun.Add("PEXPIRE"u8).Add(key.Span).Add(Math.Max(1, (long)expires.TotalMilliseconds));

    private static bool Set(
        EngineSession session,
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        TimeSpan? expires,
        bool onlyNew
    )
    {
        CommandWriter command = session
            .Question(3 + (expires is null ? 0 : 2) + (onlyNew ? 1 : 0))
            .Add("SET"u8)
            .Add(key.Span)
            .Add(value.Span);
        if (expires is { } time)
            command.Add("PX"u8).Add(Math.Max(1, (long)time.TotalMilliseconds));
        if (onlyNew)
            command.Add("NX"u8);
        return !Checked(session.Ask(command)).IsNull;
    }

    private ValueTask<bool> ChangeIfAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> expected,
        Func<CommandWriter, CommandWriter> change,
        bool writes = true
    ) =>
        Run(
            session =>
            {
                while (true)
                {
                    _engine.Watch(session, key.Span);
                    Reply now = session.Ask("GET"u8, key.Span);
                    if (now.IsNull || !now.Text.SequenceEqual(expected.Span))
                    {
                        session.Ask(session.Question(1).Add("UNWATCH"u8));
                        return false;
                    }
                    // A transaction can fail although the key still has the expected value.
                    if (session.TryExecute(change(session.Question(1).Add("MULTI"u8)).Begin(1).Add("EXEC"u8)))
                        return true;
                }
            },
            writes
        );

    private ValueTask<T> Run<T>(Func<EngineSession, T> call, bool writes = true)
    {
        _files.ThrowIfLost();
        try
        {
            (T result, long commit) = _engine.Run(call);
            return _engine.Commits.MayReply(commit, writes) ? new(result) : AfterAsync(commit, writes, result);
        }
        finally
        {
            _files.ThrowIfLost();
        }
    }

    private async ValueTask<T> AfterAsync<T>(long commit, bool writes, T result)
    {
        await _engine.Commits.WaitAsync(commit, writes).ConfigureAwait(false);
        _files.ThrowIfLost();
        return result;
    }
}
