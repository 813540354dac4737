using System.Data.Common;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Rum.Core;
using Rum.Core.Configuration;

namespace Rum.Hosting;

/// <summary>
/// Reads <see cref="RumClientOptions"/> from configuration and connection strings, without reflection. An empty value
/// leaves its option as it is.
/// </summary>
internal static class RumClientOptionsReader
{
    private const string ConnectionString = nameof(ConnectionString);

    // Each throws a FormatException that says what was expected.
    private static readonly Dictionary<string, Action<RumClientOptions, string>> Setters = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(RumClientOptions.Silos)] = static (to, text) => to.Silos = text,
        [nameof(RumClientOptions.Machines)] = static (to, text) => to.Machines = text,
        [nameof(RumClientOptions.KeyFile)] = static (to, text) => to.KeyFile = text,
        [nameof(RumClientOptions.CacheBytes)] = static (to, text) => to.CacheBytes = Size(text),
        [nameof(RumClientOptions.Transport)] = static (to, text) => to.Transport = Choice<RumTransport>(text),
        [nameof(RumClientOptions.Dpdk)] = static (to, text) => to.Dpdk = text,
        [nameof(RumClientOptions.Paging)] = static (to, text) => to.Paging = Choice<RumPaging>(text),
        [nameof(RumClientOptions.Faults)] = static (to, text) => to.Faults = Choice<RumFaults>(text),
        [nameof(RumClientOptions.FaultTimeout)] = static (to, text) => to.FaultTimeout = Time(text),
        [nameof(RumClientOptions.Lease)] = static (to, text) => to.Lease = Time(text),
        [nameof(RumClientOptions.Relay)] = static (to, text) => to.Relay = Flag(text),
        [nameof(RumClientOptions.Collector)] = static (to, text) => to.Collector = text,
        [nameof(RumClientOptions.Label)] = static (to, text) => to.Label = text,
        [nameof(RumClientOptions.WaitThreads)] = static (to, text) => to.WaitThreads = Number(text),
    };

    /// <summary>The section's own value and its ConnectionString come first; its other keys override them.</summary>
    internal static void Read(RumClientOptions options, IConfiguration configuration)
    {
        Read(options, (configuration as IConfigurationSection)?.Value ?? "");
        Read(options, configuration[ConnectionString] ?? "");
        Set(
            options,
            from child in configuration.GetChildren()
            where !child.Key.Equals(ConnectionString, StringComparison.OrdinalIgnoreCase)
            select (child.Key, child.Value ?? string.Join(',', child.GetChildren().Select(static it => it.Value)))
        );
    }

    internal static void Read(RumClientOptions options, string connectionString)
    {
        var pairs = new DbConnectionStringBuilder();
        try
        {
            pairs.ConnectionString = connectionString;
        }
        catch (ArgumentException failure)
        {
            throw RumErrors.Create(
                RumError.BadConfiguration,
                $"The connection string must look like Silos=host:7400;CacheBytes=512M. {failure.Message}"
            );
        }
        Set(options, pairs.Keys.Cast<string>().Select(key => (key, (string)pairs[key])));
    }

    private static void Set(RumClientOptions options, IEnumerable<(string Key, string Text)> values)
    {
        List<string> problems = [];
        foreach ((string key, string text) in values)
        {
            try
            {
                if (!Setters.TryGetValue(key, out Action<RumClientOptions, string>? set))
                    problems.Add($"'{key}' is not an option; the options are {string.Join(", ", Setters.Keys)}.");
                else if (text.Length > 0)
                    set(options, text);
            }
            catch (FormatException expected)
            {
                string name = Setters.Keys.First(known => Setters.Comparer.Equals(known, key));
                problems.Add($"{name} is '{text}': it must be {expected.Message}.");
            }
        }
        if (problems.Count > 0)
            throw RumErrors.Create(RumError.BadConfiguration, string.Join(' ', problems));
    }

    private static long Size(string text) =>
        ByteSize.TryParse(text, out long bytes) ? bytes : throw new FormatException(ByteSize.Expected);

    private static int Number(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw new FormatException("a whole number");

    private static bool Flag(string text) =>
        bool.TryParse(text, out bool flag) ? flag : throw new FormatException("true or false");

    // TimeSpan alone would read a bare number as days.
    private static TimeSpan Time(string text) =>
        text.Equals("infinite", StringComparison.OrdinalIgnoreCase) ? Timeout.InfiniteTimeSpan
        : TimeSpanText.TryParse(text, out TimeSpan time) ? time
        : text.Contains(':') && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out time) ? time
        : throw new FormatException($"{TimeSpanText.Expected}, hh:mm:ss, or infinite");

    // By name only: Enum.TryParse also takes numbers and lists.
    private static T Choice<T>(string text)
        where T : struct, Enum =>
        Enum.GetNames<T>().Contains(text, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(text, ignoreCase: true)
            : throw new FormatException($"one of {string.Join(", ", Enum.GetNames<T>())}");
}
