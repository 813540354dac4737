using System.Text;

namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>What DPDK has logged. Any thread, after <see cref="DpdkLibrary.Load"/>.</summary>
internal static unsafe class DpdkMessages
{
    private const int BytesMax = 16384,
        LinesQuoted = 8;

    /// <summary>The lines since the last call, each once.</summary>
    public static string[] Take() => Read(takes: 1);

    /// <summary>The same, but they stay for the next call.</summary>
    public static string[] Peek() => Read(takes: 0);

    /// <summary>
    /// Takes the lines and makes the rest of an error message of them: DPDK's reason, and the next step.
    /// </summary>
    public static string Explain(string advice) => Explain(Take(), advice);

    /// <summary>The same for these lines; <paramref name="advice"/> is for causes that are not known here.</summary>
    public static string Explain(string[] lines, string advice)
    {
        if (lines.Length == 0)
            return advice;
        // What follows a known cause is its consequences.
        int cause = Array.FindIndex(lines, static line => AdviceFor(line) is not null);
        IEnumerable<string> quoted = cause < 0 ? lines.Take(LinesQuoted) : lines[..(cause + 1)].TakeLast(LinesQuoted);
        return $"DPDK reports: {string.Join("; ", quoted.Select(static line => line.TrimEnd('.', '!')))}. "
            + (cause < 0 ? advice : AdviceFor(lines[cause]));
    }

    /// <summary>
    /// Whether a line says that a NIC cannot reach some of DPDK's memory, which DPDK treats as no error.
    /// </summary>
    public static bool IsDmaFailure(string line) => Has(line, "DMA remapping");

    private static string[] Read(int takes)
    {
        const StringSplitOptions Tidy = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;
        byte* text = stackalloc byte[BytesMax];
        int bytes = NativeMethods.rum_dpdk_messages(text, BytesMax, takes);
        return bytes == 0 ? [] : [.. Encoding.UTF8.GetString(text, bytes).Split('\n', Tidy).Distinct()];
    }

    private static string? AdviceFor(string line) =>
        Has(line, "/dev/vfio/") && Has(line, "busy")
            ? "Another process has this NIC. To share it between programs, run 'rum agent' on it and start them "
                + "without RUM_TRANSPORT and RUM_DPDK, or give each its own SR-IOV virtual function."
        : Has(line, "/dev/vfio/") && Has(line, "denied") ? "Give this user access to the NIC's group in /dev/vfio."
        : Has(line, "not viable") ? "Bind every device of the NIC's IOMMU group to vfio-pci."
        : IsDmaFailure(line) ? PciDevices.LockedMemoryAdvice
        : Has(line, "cannot open shared object") ? "Install that driver, or correct -d."
        : Has(line, "DDP") ? "Install the NIC's DDP package, /lib/firmware/intel/ice/ddp/ice.pkg."
        : null;

    private static bool Has(string line, string part) => line.Contains(part, StringComparison.OrdinalIgnoreCase);
}
