using System.Net;
using Rum.Silo.Configuration;

namespace Rum.Servers;

/// <summary>Checks a server's settings; <see cref="ReadAll"/> adds what only one kind of server has.</summary>
internal abstract class ServerSettingsReader<TSettings>(IReadOnlyDictionary<string, SettingValue> values)
    : SettingsReader(values)
    where TSettings : class
{
    private const int HttpAbove = 80;

    /// <summary>The settings, or null with <see cref="SettingsReader.Errors"/>.</summary>
    public TSettings? Read()
    {
        TSettings settings = ReadAll();
        return Errors.Count > 0 ? null : settings;
    }

    /// <summary>Reads all of them; what is wrong is added to the errors.</summary>
    protected abstract TSettings ReadAll();

    /// <summary>Reads those that every server has.</summary>
    protected ServerSettings ReadServer(string name, int usualPort)
    {
        int port = Count("port", usualPort, 1, 65535);
        var settings = new ServerSettings
        {
            Name = Text("name") ?? name,
            Machines = Text("machines"),
            Address = new IPEndPoint(Bind(), port),
            Copies = Count("copies", 0, 1, 5),
            Standby = Switch("standby"),
            TlsCertificate = File("tls-cert"),
            TlsKey = File("tls-key"),
            Lease = Time("lease", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(1), "from 1s to 1h"),
            Http = Http(port),
            HttpToken = Text("http-token") ?? "",
            Otlp = Collector("otlp"),
            LogLevel = ReadLogLevel(),
            LogJson = ReadLogJson(),
        };
        if (settings.TlsKey is not null && settings.TlsCertificate is null)
            Add("tls-cert: missing; --tls-key requires a certificate");
        return settings;
    }

    /// <summary>A file that is there.</summary>
    protected string? File(string key)
    {
        string? path = Text(key);
        if (path is not null && !System.IO.File.Exists(path))
            Add($"{key}: there is no file {path} (from {Values[key].Origin})");
        return path;
    }

    private IPAddress Bind()
    {
        if (!Values.TryGetValue("bind", out SettingValue said))
            return IPAddress.Loopback;
        if (IPAddress.TryParse(said.Text, out IPAddress? address))
            return ListenAddress.Of(address);
        Wrong("bind", said, "an address of this machine such as 127.0.0.1, or 0.0.0.0 for all");
        return IPAddress.Loopback;
    }

    // Next to the clients' port.
    private IPEndPoint? Http(int port)
    {
        if (!Values.TryGetValue("http", out SettingValue said))
            return port + HttpAbove <= 65535 ? new IPEndPoint(IPAddress.Loopback, port + HttpAbove) : null;
        return said.Text == "off" ? null : Address("http", port + HttpAbove);
    }
}
