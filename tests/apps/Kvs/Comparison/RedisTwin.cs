namespace Rum.Tests;

/// <summary>A Redis that gets each command which a server of ours gets, and says what the reply must be.</summary>
internal sealed class RedisTwin(RedisServer redis) : IDisposable
{
    private readonly RespConnection _model = new(redis.Port);

    /// <summary>Sends both the commands at once. <paramref name="when"/> is told with a reply that differs.</summary>
    public async Task CompareAsync(RespConnection client, string[][] batch, Func<string> when)
    {
        string bytes = string.Concat(batch.Select(static command => RespConnection.Form(command)));
        Task writing = Task.WhenAll(Task.Run(() => _model.Write(bytes)), Task.Run(() => client.Write(bytes)));
        foreach (string[] command in batch)
        {
            (string wanted, string got) = (_model.Read(), client.Read());
            if (wanted != got)
                Assert.Fail(
                    $"{Short(string.Join(' ', command))} gives {Short(got)}, and {Short(wanted)} in Redis, {when()}"
                );
        }
        await writing;
    }

    public void Dispose() => _model.Dispose();

    private static string Short(string text) => text.Length <= 60 ? text : $"{text[..60]}... ({text.Length} bytes)";
}
