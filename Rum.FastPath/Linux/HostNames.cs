using System.Net;
using System.Net.Sockets;
using Rum.Core.Configuration;

namespace Rum.FastPath.Linux;

/// <summary>
/// Machines files with names of hosts: the system finds their addresses (/etc/hosts, DNS), again and again where they
/// have none yet.
/// </summary>
internal static class HostNames
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The addresses of a name, sorted; none where nobody knows it now. Only those of IPv4 if there are any: a host
    /// that has both kinds is one silo, not two. Blocks as long as the system's resolver does.
    /// </summary>
    public static IReadOnlyList<IPAddress> Find(string name)
    {
        try
        {
            IPAddress[] all = Dns.GetHostAddresses(name);
            IPAddress[] four = [.. all.Where(static address => address.AddressFamily == AddressFamily.InterNetwork)];
            return
            [
                .. (four.Length > 0 ? four : all)
                    .Distinct()
                    .OrderBy(static address => Convert.ToHexString(address.GetAddressBytes()), StringComparer.Ordinal),
            ];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    /// <summary>
    /// Reads a machines file for somebody who asks its silos, of whom one will do: waits until a name has an address.
    /// Null where the file is wrong; without machines where no name has got an address in time. Throws
    /// <see cref="IOException"/> and <see cref="UnauthorizedAccessException"/> where it can't be read.
    /// </summary>
    /// <param name="path">The file.</param>
    /// <param name="patience">How long it waits.</param>
    /// <param name="waiting">Told once what it waits for.</param>
    /// <param name="error">What is wrong in the file.</param>
    public static MachinesFile? Read(string path, TimeSpan patience, Action<string> waiting, out string error)
    {
        long until = Environment.TickCount64 + (long)patience.TotalMilliseconds;
        byte[] saved = File.ReadAllBytes(path);
        for (bool first = true; ; first = false)
        {
            if (
                !MachinesFile.TryParse(path, saved, Find, out MachinesFile? file, out error)
                || file.Machines.Count > 0
                || Environment.TickCount64 >= until
            )
                return file;
            if (first)
                waiting($"{WithoutAddress(file)}; retrying for {patience.TotalSeconds:0.#} s");
            Thread.Sleep(Pause);
        }
    }

    /// <summary>Says which names have no address.</summary>
    public static string WithoutAddress(MachinesFile file) =>
        $"{string.Join(", ", file.Unresolved)} "
        + (file.Unresolved.Count == 1 ? "is a host name that does not resolve" : "are host names that do not resolve");
}
