namespace Rum.Tests;

/// <summary>Connections with TLS keep the promises of those without.</summary>
public sealed class TlsTests(TlsServer server) : IClassFixture<TlsServer>
{
    [Fact]
    public Task A_worker_that_disconnects_takes_no_job() =>
        DeadWorkerTests.CheckAsync(server.Process.Port, server.Certificate, "BRPOP @ 0", "LPUSH @ job");

    [Fact]
    public Task A_client_may_send_a_long_pipeline_before_it_reads() =>
        PromiseTests.SendLongPipelineAsync(server.Connect);

    [Fact]
    public Task A_subscriber_may_fall_behind_and_is_disconnected_at_the_limit() =>
        PromiseTests.FallBehindAsync(server.Connect, server.Process);

    [Fact]
    public void Commands_of_any_size_arrive_whole()
    {
        using RespConnection client = server.Connect();
        var random = new Random(1);
        for (int i = 0; i < 200; i++)
        {
            string text = random.GetHexString(random.Next(1 << random.Next(21)));
            Assert.Equal($"${text.Length}\n{text}\n", client.Ask("ECHO", text));
        }
    }

    [Fact]
    public async Task A_client_without_tls_is_disconnected_and_a_silent_one_holds_up_nobody()
    {
        using RespConnection plain = new(server.Process.Port),
            silent = new(server.Process.Port);
        silent.Write("\x16\x03\x01");
        Assert.Equal("(closed)", plain.Ask("PING"));
        await server.Process.SaysAsync("the TLS handshake with");
        using RespConnection client = server.Connect();
        Assert.Equal("+PONG\n", client.Ask("PING"));
    }
}
