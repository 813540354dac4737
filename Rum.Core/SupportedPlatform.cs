using System.Runtime.InteropServices;

namespace Rum.Core;

/// <summary>Where librum.so and silos run. The managed assemblies load on any platform.</summary>
internal static class SupportedPlatform
{
    public static bool IsCurrent =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture == Architecture.X64;

    /// <summary><paramref name="what"/> begins the message.</summary>
    public static void Require(string what)
    {
        if (!IsCurrent)
            throw Refusal(what, "Run the program there, for example in a container.");
    }

    public static PlatformNotSupportedException Refusal(string what, string nextStep) =>
        new(
            $"{what} is supported only on x86-64 Linux with glibc (linux-x64), and this process runs on "
                + $"{RuntimeInformation.RuntimeIdentifier}. {nextStep}"
        );
}
