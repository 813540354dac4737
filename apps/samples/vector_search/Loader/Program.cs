// Publishes 131,072 new vectors of 128 floats (64 MiB) every five seconds. Random numbers stand in for embeddings.
using Rum;

const long Bytes = 131_072 * 128 * sizeof(float);

await using RumClient client = await RumClient.ConnectAsync();
using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
do
{
    // Readers never see a draft. If this process dies, they keep the previous version.
    await using RumDraft draft = await client.CreateDraftAsync("vectors", Bytes);
    await foreach (RumChunk<float> chunk in new RumArray<float>(draft.Segment).ChunksAsync())
    {
        foreach (ref float value in chunk.Span)
            value = Random.Shared.NextSingle() - 0.5f;
    }
    Console.WriteLine($"published version {await draft.PublishAsync()}");
} while (await timer.WaitForNextTickAsync());
