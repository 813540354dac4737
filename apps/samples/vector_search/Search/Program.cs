// GET /similar/42 returns the five vectors that are most similar to vector 42, from the newest version.
using System.Numerics.Tensors;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.RateLimiting;
using Rum;

var builder = WebApplication.CreateBuilder(args);

// The cache holds a quarter of the vectors. Each search pins a chunk of it, so only some run at once.
builder.Services.AddRumClient($"{builder.Configuration.GetConnectionString("memory")};CacheBytes=16M");
builder.Services.AddRateLimiter(limits =>
    limits.AddConcurrencyLimiter("searches", it => (it.PermitLimit, it.QueueLimit) = (8, 1000))
);
builder.Services.AddSingleton(services => new RumFollower(services.GetRequiredService<RumClient>(), "vectors"));
builder.Services.AddHealthChecks().AddRumClient();

var app = builder.Build();
app.UseRateLimiter();
app.MapHealthChecks("/health");
app.MapGet("/", () => Results.Redirect("/similar/42"));
app.MapGet("/similar/{id:long}", SearchAsync).RequireRateLimiting("searches");
app.Run();

static async Task<IResult> SearchAsync(long id, RumFollower follower, CancellationToken aborted)
{
    // The lease keeps this version unchanged, even if newer ones arrive during the search.
    using RumVersionLease lease = await follower.AcquireAsync(aborted);
    var vectors = new RumArray<Embedding>(lease.Segment);
    if (id < 0 || id >= vectors.Length)
        return Results.NotFound($"The vectors have the numbers 0 to {vectors.Length - 1}.");

    Embedding query = vectors[id];
    var best = new PriorityQueue<long, float>();
    await foreach (RumReadOnlyChunk<Embedding> chunk in vectors.ReadOnlyChunksAsync(aborted))
    {
        long index = chunk.Index;
        foreach (ref readonly Embedding vector in chunk.Span)
        {
            best.Enqueue(index++, TensorPrimitives.CosineSimilarity(query, vector));
            if (best.Count > 5)
                best.Dequeue();
        }
    }
    var matches = best.UnorderedItems.Select(it => new { Id = it.Element, Score = it.Priority });
    return Results.Ok(new { lease.Version, Matches = matches.OrderByDescending(it => it.Score) });
}

[InlineArray(128)]
internal struct Embedding
{
    private float _first;
}
