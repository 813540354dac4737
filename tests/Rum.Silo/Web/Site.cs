namespace Rum.Tests.Web;

/// <summary>Two silos as real processes, and a program in this process that uses their memory.</summary>
/// <param name="options">Of both silos.</param>
public sealed class Site(params string[] options) : IAsyncLifetime
{
    public const string SegmentName = "web-test";
    public const int Bytes = 16 << 20;
    private const int CacheBytes = 2 << 20;

    // Over UDP: silos don't count what a program reads out of their memory.
    private readonly TestCluster _silos = new(2, options);
    private RumClient? _client;
    private RumSegment? _segment;

    /// <summary>The page of the silo that holds the council.</summary>
    public Uri Page => new($"http://127.0.0.1:{_silos.Address(0).Port + 80}/rum");

    internal RumClient Client => _client!;

    internal RumProcess Second => _silos.Silo(1);

    public async ValueTask InitializeAsync()
    {
        for (int i = 0; i < 2; i++)
            _silos.Start(i, "--name", $"silo-{(char)('a' + i)}");
        for (int i = 0; i < 2; i++)
            await _silos.ReadyAsync(i);
        _client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = _silos.Machines, CacheBytes = CacheBytes }
        );
        // So large that each silo has some of it.
        _segment = await _client.AllocateAsync(4L << 30, RumAllocation.Named(SegmentName) with { Sparse = true });
        Touch(Bytes);
    }

    /// <summary>Writes and reads the first pages of the segment: most of them are not in the cache.</summary>
    public void Touch(int bytes = 3 * CacheBytes)
    {
        byte[] page = new byte[4096];
        Random.Shared.NextBytes(page);
        for (long at = 0; at < bytes; at += page.Length)
            _segment!.Write(at, page);
        for (long at = 0; at < bytes; at += page.Length)
            _segment!.Read(at, page);
    }

    /// <summary>Ends the program before what it uses is taken away.</summary>
    public async Task DisconnectAsync()
    {
        if (_segment is not null)
            await _segment.DisposeAsync();
        if (_client is not null)
            await _client.DisposeAsync();
        (_segment, _client) = (null, null);
    }

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        _silos.Dispose();
    }
}
