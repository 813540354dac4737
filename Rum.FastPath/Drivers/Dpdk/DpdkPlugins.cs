namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// Which of DPDK's drivers some devices need, by the names of their files without "librte_" and ".so".
/// </summary>
internal static class DpdkPlugins
{
    private static readonly string[] Always = ["bus_pci", "bus_vdev", "mempool_ring"];

    // A virtual device's name starts with that of its driver.
    private static readonly string[] Virtual =
    [
        "net_af_packet",
        "net_af_xdp",
        "net_memif",
        "net_null",
        "net_pcap",
        "net_ring",
        "net_tap",
        "net_vhost",
        "net_virtio",
    ];

    /// <summary>The drivers for EAL arguments; null: all, because a device is not known or -d is given.</summary>
    public static string[]? For(IReadOnlyList<string> arguments, PciDevices pci)
    {
        string[]?[] each =
        [
            .. EalArguments.Devices(arguments).Select(OfVirtual),
            .. pci.Addresses.Select(address => OfVendor(pci.VendorOf(address))),
        ];
        return EalArguments.NamesDrivers(arguments) || Array.Exists(each, static drivers => drivers is null)
            ? null
            : [.. Always.Union(each.SelectMany(static drivers => drivers!))];
    }

    /// <summary>The driver of a virtual device; null: not known.</summary>
    public static string[]? OfVirtual(string device) =>
        Array.Find(Virtual, name => device.StartsWith(name, StringComparison.Ordinal)) is { } driver ? [driver] : null;

    private static string[]? OfVendor(string vendor) =>
        vendor switch
        {
            "0x8086" =>
            [
                "net_e1000",
                "net_igc",
                "net_ixgbe",
                "net_i40e",
                "net_iavf",
                "net_ice",
                "net_idpf",
                "net_fm10k",
            ],
            "0x15b3" => ["net_mlx4", "net_mlx5"],
            "0x14e4" => ["net_bnxt", "net_bnx2x"],
            "0x1d0f" => ["net_ena"],
            "0x1ae0" => ["net_gve"],
            "0x1af4" => ["net_virtio"],
            "0x15ad" => ["net_vmxnet3"],
            _ => null,
        };
}
