namespace Rum.Tests;

/// <summary>A server's keyspace events between two marks, without expiries, which depend on time.</summary>
internal sealed class EventListener : IDisposable
{
    private const string Channel = "__keyevent@mark";

    private readonly RespConnection _connection;

    public EventListener(int port)
    {
        _connection = new(port);
        Assert.Equal("+OK\n", _connection.Ask("CONFIG", "SET", "notify-keyspace-events", "Eg$lshzt"));
        _connection.Ask("PSUBSCRIBE", "__keyevent@*");
    }

    public static string[] Mark => ["PUBLISH", Channel, ""];

    public string[] Read()
    {
        ReadToMark();
        return ReadToMark();
    }

    public void Dispose() => _connection.Dispose();

    private string[] ReadToMark()
    {
        List<string> events = [];
        while (RespValue.Parse(_connection.Read()).Items is [_, _, { Text: not Channel and var name }, var key])
            events.Add($"{name["__keyevent@".Length..]} {key.Text}");
        return [.. events];
    }
}
