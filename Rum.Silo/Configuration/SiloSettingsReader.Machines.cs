using System.Net;
using System.Net.Sockets;
using Rum.Core.Configuration;
using Rum.FastPath.Linux;

namespace Rum.Silo.Configuration;

/// <content>Which silos there are, and which of them this one is.</content>
internal sealed partial class SiloSettingsReader
{
    internal const string MachinesMissing =
        "machines: missing; use --machines machines.csv, or --dev for a local development silo";

    /// <summary>
    /// The host names of the machines file that have no address yet, or not yet this machine's, as a sentence; empty:
    /// none. Where there are no settings, this silo may be one of them.
    /// </summary>
    public string Unresolved { get; private set; } = "";

    private MachinesFile? ReadMachines(bool dev)
    {
        if (dev)
        {
            if (Values.TryGetValue("machines", out SettingValue both))
                Add($"machines: ({both.Origin}) cannot be combined with dev; a development silo runs alone");
            return null;
        }
        if (!Values.TryGetValue("machines", out SettingValue path))
        {
            Add(MachinesMissing);
            return null;
        }
        try
        {
            if (
                MachinesFile.TryParse(
                    path.Text,
                    machine.ReadFile(path.Text),
                    machine.Lookup,
                    out MachinesFile? file,
                    out string error
                )
            )
            {
                if (file.Unresolved.Count > 0)
                    Unresolved = HostNames.WithoutAddress(file);
                return file;
            }
            Add($"machines: {error}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Add($"machines: cannot read {path.Text} ({path.Origin}): {e.Message}");
        }
        return null;
    }

    private IPEndPoint? DevAddress() =>
        Values.ContainsKey("self")
            ? Address("self", Endpoint.DefaultPort)
            : new IPEndPoint(IPAddress.Loopback, Endpoint.DefaultPort);

    private IPEndPoint? FindSelf(MachinesFile machines)
    {
        if (Values.ContainsKey("self"))
            return Address("self", Endpoint.DefaultPort) is { } self ? InFile("self", self, machines) : null;
        IReadOnlyCollection<IPAddress> mine = machine.OwnAddresses();
        if (machines.Machines.FirstOrDefault(m => IsHidden(m, machines)) is { } hidden)
        {
            Add(
                $"self: the host in line {hidden.Line} of {machines.Name} resolves to "
                    + $"{hidden.Endpoint.Address} on this machine (see /etc/hosts), which others cannot "
                    + $"reach; use --announce with the address that they use"
            );
            return null;
        }
        List<Machine> found = [.. machines.Machines.Where(m => mine.Contains(m.Endpoint.Address))];
        if (found.Count == 1)
            return found[0].Endpoint;
        if (found.Count > 1)
            Add(
                $"self: missing, and several lines of {machines.Name} have addresses of this machine; "
                    + $"use --self with one of {Names(found)}"
            );
        else if (Unresolved.Length == 0 && machines.HasNames)
            Unresolved =
                $"the host names in {machines.Name} resolve only to other machines ({Names(machines.Machines)}); "
                + "use --self or --announce if DNS will never list this one";
        else if (Unresolved.Length == 0)
            Add(
                $"self: missing, and no line of {machines.Name} has an address of this machine; use "
                    + $"--self with one of {Names(machines.Machines)}, or --announce if the silo is behind "
                    + $"NAT"
            );
        return null;
    }

    // Many systems give their own name an address of the loopback.
    private static bool IsHidden(Machine machine, MachinesFile machines) =>
        machines.HasNames
        && IPAddress.IsLoopback(machine.Endpoint.Address)
        && machines.Machines.Any(static other => !IPAddress.IsLoopback(other.Endpoint.Address));

    private static IReadOnlyList<IPEndPoint> SilosOf(MachinesFile machines, IPEndPoint self) =>
        [.. machines.Machines.Select(machine => IsHidden(machine, machines) ? self : machine.Endpoint).Distinct()];

    // Where hosts are named this machine may know its own by another address than the others do.
    private IPEndPoint? InFile(string key, IPEndPoint self, MachinesFile machines)
    {
        if (machines.IndexOf(self) >= 0 || machines.HasNames)
            return self;
        Add(
            $"{key}: {self} ({Values[key].Origin}) is not listed in {machines.Name}; expected one of "
                + $"{Names(machines.Machines)}"
        );
        return null;
    }

    private IPEndPoint? Announced(IPEndPoint announced, MachinesFile? machines)
    {
        if (!announced.Address.Equals(IPAddress.Any) && !announced.Address.Equals(IPAddress.IPv6Any))
            return machines is null ? announced : InFile("announce", announced, machines);
        Add(
            $"announce: {announced.Address} ({Values["announce"].Origin}) is not an address that "
                + $"others can reach; specify the one they use"
        );
        return null;
    }

    private IPEndPoint? Listen(IPEndPoint announced) =>
        Values.ContainsKey("self")
            ? Address("self", announced.Port)
            : new IPEndPoint(
                announced.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any : IPAddress.Any,
                announced.Port
            );

    private static string Names(IReadOnlyList<Machine> machines) => string.Join(", ", machines.Select(m => m.Endpoint));
}
