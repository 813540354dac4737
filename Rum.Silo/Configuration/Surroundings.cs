using System.Net;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;

namespace Rum.Silo.Configuration;

/// <summary>What settings are checked against: this machine, unless a test says otherwise.</summary>
internal sealed record Surroundings
{
    /// <summary>Reads a file.</summary>
    public Func<string, byte[]> ReadFile { get; init; } = File.ReadAllBytes;

    /// <summary>Finds the addresses of host names.</summary>
    public HostLookup Lookup { get; init; } = HostNames.Find;

    /// <summary>The addresses of this machine.</summary>
    public Func<IReadOnlyCollection<IPAddress>> OwnAddresses { get; init; } = HostIdentity.LocalAddresses;

    /// <summary>Whether a thread of this process can be bound to a CPU.</summary>
    public Func<int, bool> HasCpu { get; init; } = CanBindTo;

    // Tried, since a process may leave the CPUs that it was started on, but not those of its container. On a thread
    // that ends with it.
    private static bool CanBindTo(int cpu)
    {
        bool can = false;
        var trial = new Thread(() => can = Scheduling.TryPin(0, cpu));
        trial.Start();
        trial.Join();
        return can;
    }
}
