using System.Net;
using Microsoft.Extensions.Logging;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Silo.Configuration;
using Rum.Silo.Storage;

namespace Rum.Silo;

/// <content>
/// The silo's key. Clusters are born with one. Those of before go on as they are, and so does a silo that joins them:
/// what is told to it by those who have keys ends its start (<see cref="Control.Membership"/>).
/// </content>
public sealed partial class SiloNode
{
    /// <summary>The root key that <c>rum cluster init</c> leaves in the data directory.</summary>
    public const string KeyFileName = "cluster.key";

    // In the data directory of a silo whose cluster wants keys: it isn't started without one by mistake.
    private const string SecuredFileName = "secured";

    private KeyFileWatch? _keyFile;
    private bool _saidSecured;

    /// <summary>Its keys and what it does with peers that have none, as of now; null: it has no keys.</summary>
    internal SealPolicy? Security { get; private set; }

    /// <summary>
    /// For a silo that its cluster has refused for lack of a key: the settings with the key that a silo of the same
    /// user offers on this machine, or null. A data directory gets a copy, because this silo may start first next time.
    /// </summary>
    internal static SiloSettings? WithNearbyKey(SiloSettings settings)
    {
        if (!settings.FindsKey || NearbyKeys.Find(settings.Silos.Except([settings.Self])) is not { } offered)
            return null;
        try
        {
            string key = File.ResolveLinkTarget(offered, returnFinalTarget: true)!.FullName;
            if (settings.DataDirectory is not { } data)
                return settings with { KeyFile = key, Security = SealRule.Require };
            Directory.CreateDirectory(data, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            using DurableFile copy = DurableFile.Begin(Path.Combine(data, KeyFileName));
            copy.Stream.Write(File.ReadAllBytes(key));
            copy.Commit();
            return settings;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SiloStartException($"cannot take the cluster's key from {offered}: {e.Message}", e);
        }
    }

    /// <summary>The settings with the key that the silo finds by itself, where it is to look for one.</summary>
    private static SiloSettings WithKey(SiloSettings settings)
    {
        if (!settings.FindsKey || settings.KeyFile is not null)
            return settings;
        try
        {
            if (FindKey(settings) is { } file)
                return settings with
                {
                    KeyFile = file,
                    Security = settings.Security == SealRule.None ? SealRule.Require : settings.Security,
                };
        }
        catch (Exception e) when (e is KeyFileException or IOException or UnauthorizedAccessException)
        {
            throw new SiloStartException(
                $"the silo has no key: {e.Message}. Pass one with --key-file FILE, or turn "
                    + $"authentication off with --security none",
                e
            );
        }
        if (settings.Security == SealRule.None)
            return settings;
        throw new SiloStartException(
            $"--security {settings.Security.ToString().ToLowerInvariant()} needs the cluster's root "
                + $"key; pass it with --key-file (rum key init FILE generates one)"
        );
    }

    private static string? FindKey(SiloSettings settings)
    {
        if (settings.Dev)
            return ClusterKeys.WhyUnusable is null ? NearbyKeys.OfDevelopment() : null;
        if (settings.DataDirectory is not { } data)
            return null;
        string file = Path.Combine(data, KeyFileName);
        if (File.Exists(file))
            return file;
        if (File.Exists(Path.Combine(data, SecuredFileName)))
            throw new KeyFileException($"its cluster requires keys, and {file} does not exist");
        if (!settings.Init || CouncilStore.Exists(data) || ClusterKeys.WhyUnusable is not null)
            return null;
        Directory.CreateDirectory(data, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        ClusterKeys.Create(file);
        return file;
    }

    /// <summary>Has this process speak by its key, and says what holds.</summary>
    private void UseKeys()
    {
        try
        {
            _keyFile = _settings.KeyFile is { } file ? new KeyFileWatch(file, _settings.Security) : null;
            Security = _keyFile?.Policy;
            Security?.Tenants = TenantDirectory.Unknown;
            ProcessKeys.UsePolicy(Security);
            SayRule(_settings.Security);
            if (_settings.KeyFile is null)
                return;
            if ((File.GetUnixFileMode(_settings.KeyFile) & UnixFileMode.OtherRead) != 0)
                LogOpenKey(_settings.KeyFile);
        }
        catch (Exception e) when (e is KeyFileException or IOException or UnauthorizedAccessException)
        {
            throw new SiloStartException($"--key-file: {e.Message}", e);
        }
    }

    private void SayRule(SealRule rule)
    {
        if (rule == SealRule.Accept)
            LogAccepts();
        else if (rule == SealRule.Require)
            LogSealed(_settings.KeyFile!);
        else if (!IPAddress.IsLoopback(_settings.Listen.Address))
            LogNoKeys(_settings.Listen);
    }

    /// <summary>Does with who has no key what the council has decreed, where it has; without a restart.</summary>
    private void Obey(SecurityRule decreed)
    {
        if (Security is not { } policy)
        {
            // It goes on with those that have none either.
            if (decreed == SecurityRule.Require && !_saidSecured && !IPAddress.IsLoopback(_settings.Listen.Address))
                LogLacksKey();
            _saidSecured = decreed == SecurityRule.Require;
            return;
        }
        SealRule rule = decreed switch
        {
            SecurityRule.None => SealRule.None,
            SecurityRule.Accept => SealRule.Accept,
            SecurityRule.Require => SealRule.Require,
            _ => _settings.Security,
        };
        if (policy.Rule != rule)
        {
            policy.Rule = _server.Security = rule;
            SayRule(rule);
        }
        if (
            rule == SealRule.Require
            && !_settings.Dev
            && _settings.DataDirectory is { } data
            && Directory.Exists(data)
            && !File.Exists(Path.Combine(data, SecuredFileName))
        )
            Mark(data);
    }

    private static void Mark(string data)
    {
        try
        {
            File.WriteAllText(
                Path.Combine(data, SecuredFileName),
                "This silo's cluster requires keys. While this file exists, the silo does not start "
                    + "without a key unless it is given --security none.\n"
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk: what was to be prevented is a mistake, and the silo goes on.
        }
    }

    /// <summary>
    /// Takes over what has changed in the key file: a new root key is taken by all silos before one of them uses it.
    /// </summary>
    private void RenewKeys()
    {
        if (_keyFile is null)
            return;
        if (_keyFile.TryReload(out string? error))
            LogRenewed(_settings.KeyFile!);
        else if (error is not null)
            LogNotRenewed(error);
    }

    /// <summary>
    /// The silo has its address: its user's programs find the key there that it found itself, and none that a silo
    /// before it has left.
    /// </summary>
    private void OfferKey()
    {
        WithdrawKey();
        if (_settings.FindsKey && _settings.KeyFile is { } file && !Ways.All(way => NearbyKeys.TryOffer(way, file)))
            LogNotOffered(file);
    }

    // What others call it, and what this machine does.
    private IEnumerable<IPEndPoint> Ways => new[] { _settings.Self, _settings.LocalAddress }.Distinct();

    private void WithdrawKey()
    {
        foreach (IPEndPoint way in Ways)
            NearbyKeys.Withdraw(way);
    }

    [LoggerMessage(
        17,
        LogLevel.Warning,
        "clients without a key are still accepted, which is meant for migration only. "
            + "rum.silo.seal.plain in rum stats counts their packets; rum cluster security require refuses "
            + "them"
    )]
    private partial void LogAccepts();

    [LoggerMessage(
        19,
        LogLevel.Warning,
        "no keys: any host that reaches UDP {Address} can read, change and free all memory of the "
            + "cluster. Restrict access to that network, or give silos and programs keys: --key-file, "
            + "docs/operating/security.md"
    )]
    private partial void LogNoKeys(IPEndPoint address);

    [LoggerMessage(
        20,
        LogLevel.Information,
        "traffic is encrypted with keys from {File}; peers without a key of this cluster are refused"
    )]
    private partial void LogSealed(string file);

    [LoggerMessage(18, LogLevel.Warning, "every user of this machine can read the cluster's key: chmod o-r {File}")]
    private partial void LogOpenKey(string file);

    [LoggerMessage(
        22,
        LogLevel.Error,
        "the council requires keys, and this silo has none, so clients with keys cannot use it. "
            + "Restart it with the cluster's root key (--key-file FILE)"
    )]
    private partial void LogLacksKey();

    [LoggerMessage(23, LogLevel.Information, "{File} was read again: all root keys in it are accepted")]
    private partial void LogRenewed(string file);

    [LoggerMessage(24, LogLevel.Warning, "key reload failed; keeping the previous keys: {Why}")]
    private partial void LogNotRenewed(string why);

    [LoggerMessage(
        21,
        LogLevel.Information,
        "local programs cannot find the key automatically; set RUM_KEY_FILE={File}"
    )]
    private partial void LogNotOffered(string file);
}
