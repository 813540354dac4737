namespace Rum.Tests;

/// <summary>A server without a password shows nothing to the machine's other users.</summary>
public sealed class LocalUserTests(SharedSilo silo)
{
    [Fact]
    public async Task Another_user_is_served_only_with_a_password()
    {
        string[] starter = OtherUser.Starter();
        using KvsProcess server = await KvsProcess.ServeAsync(silo.Cluster, "--name", "local-users");
        using var owner = new RespConnection(server.Port);
        Assert.Equal("+OK\n", owner.Ask("SET", "greeting", "hello"));

        Assert.StartsWith("-DENIED", await AskAsync("GET greeting"));
        await server.SaysAsync("others need --password or --acl");
        Assert.Equal("+OK\n", owner.Ask("CONFIG", "SET", "requirepass", "secret"));
        Assert.StartsWith("-NOAUTH", await AskAsync("GET greeting"));
        Assert.StartsWith("+OK", await AskAsync("AUTH secret"));

        async Task<string> AskAsync(string command)
        {
            string script = $"exec 3<> /dev/tcp/127.0.0.1/{server.Port}; printf '{command}\\r\\n' >&3; head -n 1 <&3";
            using NativeProgram client = NativeProgram.Start(starter[0], [], [.. starter[1..], "bash", "-c", script]);
            await client.ExitAsync();
            return client.Output;
        }
    }
}
