using System.Net;
using Rum.Core;
using Rum.FastPath.Drivers;

namespace Rum.FastPath.Keys;

/// <summary>
/// The keys that this process has: it belongs to one cluster, so all of its sockets use the same ones. Unless somebody
/// chooses, RUM_KEY_FILE says which; without it nothing is sealed. Any thread.
/// </summary>
internal static class ProcessKeys
{
    /// <summary>The environment variable that names a key file.</summary>
    public const string Variable = "RUM_KEY_FILE";

    private static volatile Choice? _choice;

    private static SealPolicy? Chosen
    {
        get
        {
            if (_choice is null)
                Use(Environment.GetEnvironmentVariable(Variable));
            return _choice?.Policy;
        }
    }

    /// <summary>What holds now, to be changed for all ways that are open; null: this process has no keys.</summary>
    public static SealPolicy? Policy => _choice?.Policy;

    /// <summary>The tenant whose key this process has, empty where it has none's.</summary>
    public static string Tenant => _choice?.Policy?.Keys.Tenant ?? "";

    /// <summary>What to add to a message that no silo answers: the cause may be a missing or wrong key.</summary>
    public static string Hint =>
        _choice is { Policy.Keys: { } keys }
            ? $"This process uses the key of {keys.Owner}, which silos that run without keys do not answer"
            : $"Silos that require keys do not answer a client without one; set {Variable} to a key file";

    /// <summary>The message for a key that a silo has just refused; null if none has.</summary>
    internal static string? Refusal =>
        _choice is { Policy: { IsRefused: true, Keys: var keys } } choice
            ? $"the silos refuse the key of {keys.Owner}{(choice.Watch is { } watch ? $" in {watch.File}" : "")}: "
                + "it was revoked, its root key was retired, or it belongs to another cluster. "
                + (
                    keys.Tenant.Length > 0
                        ? $"Get a new one with: rum key tenant {keys.Tenant} --generation N (rum tenant list shows N)."
                        : "Get the cluster's current key."
                )
            : null;

    /// <summary>The key file that is in use, if the keys came from one.</summary>
    internal static KeyFileWatch? Watch => _choice?.Watch;

    /// <summary>Uses these keys for what is opened from now on; null: none.</summary>
    public static void Use(ClusterKeys? keys, SealRule rule = SealRule.Require) =>
        _choice = new Choice(keys is null ? null : new SealPolicy(keys, rule));

    /// <summary>Reads a key file and uses it; null or empty: no keys.</summary>
    /// <exception cref="KeyFileException">It can't be used.</exception>
    public static void Use(string? path)
    {
        KeyFileWatch? watch = string.IsNullOrEmpty(path) ? null : new KeyFileWatch(path, SealRule.Require);
        _choice = new Choice(watch?.Policy, watch);
    }

    /// <summary>Uses a policy whose owner reloads its keys.</summary>
    internal static void UsePolicy(SealPolicy? policy) => _choice = new Choice(policy);

    /// <summary>
    /// Uses the key file that was named, else the one that a silo at one of these addresses has left for this user
    /// (<see cref="NearbyKeys"/>), else no keys.
    /// </summary>
    /// <exception cref="KeyFileException">It can't be used.</exception>
    public static void Use(string? path, IEnumerable<IPEndPoint> silos) =>
        Use(string.IsNullOrEmpty(path) ? NearbyKeys.Find(silos) : path);

    /// <summary>A way to silos, sealed if this process has keys.</summary>
    /// <exception cref="KeyFileException">RUM_KEY_FILE names a file that can't be used; the driver is disposed
    /// of.</exception>
    public static IDriver Seal(IDriver driver) =>
        Seal(driver, static policy => new SealedDriverOptions { Policy = policy });

    /// <summary>
    /// A silo's own socket, where others begin. <paramref name="woken"/> is called by another thread when the driver's
    /// owner has something to send.
    /// </summary>
    public static IDriver Listen(IDriver driver, Action woken) => Seal(driver, policy => new SealedDriverOptions
        {
            Policy = policy,
            Answers = true,
            Woken = woken,
        });

    /// <summary>
    /// The same for a way that nobody but the two ends can read: who comes proves his key once, and frames aren't
    /// sealed.
    /// </summary>
    public static IDriver ListenPrivately(IDriver driver, Action woken) =>
        Seal(driver, policy => new SealedDriverOptions
        {
            Policy = policy,
            Answers = true,
            Private = true,
            Woken = woken,
        });

    /// <summary>
    /// Whether a silo's incarnation answers at the other end of a private way, within the time; both ends have proved
    /// their keys then, if this process has any, and the driver is used as it is. <paramref name="writePages"/>: how
    /// many pages one write may have there.
    /// </summary>
    public static bool Meets(IDriver driver, PeerAddress at, Incarnation life, long boundNs, out int writePages)
    {
        if (Chosen is not { Keys: var keys })
            return SiloDiscovery.Answers(driver, at, life, boundNs, out writePages);
        using var proof = new SealedDriver(driver, keys, new SealedDriverOptions { Borrows = true });
        return SiloDiscovery.Answers(proof, at, life, boundNs, out writePages);
    }

    private static IDriver Seal(IDriver driver, Func<SealPolicy, SealedDriverOptions> options)
    {
        try
        {
            return Chosen is { } policy ? new SealedDriver(driver, policy.Keys, options(policy)) : driver;
        }
        catch (KeyFileException)
        {
            driver.Dispose();
            throw;
        }
    }

    private sealed record Choice(SealPolicy? Policy, KeyFileWatch? Watch = null);
}
