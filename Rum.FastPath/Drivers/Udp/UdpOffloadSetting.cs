namespace Rum.FastPath.Drivers.Udp;

/// <summary>The environment variable that turns segmentation and receive offload off for a process.</summary>
internal static class UdpOffloadSetting
{
    public const string Variable = "RUM_UDP_OFFLOAD";

    public static bool IsOn => Text != "off";

    public static bool IsValid => Text is null or "" or "on" or "off";

    private static string? Text { get; } = Environment.GetEnvironmentVariable(Variable)?.ToLowerInvariant();
}
