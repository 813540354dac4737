using System.Reflection;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Native;

/// <summary>Loads librum.so, or says on which platforms it exists.</summary>
internal static class LibraryLoader
{
    private const string What = "Remote memory (librum.so)";

    internal static void Register(string library)
    {
        try
        {
            NativeLibrary.SetDllImportResolver(typeof(LibraryLoader).Assembly, (name, assembly, paths) =>
                name == library ? Load(name, assembly, paths) : 0
            );
        }
        catch (InvalidOperationException)
        {
            // The program has set a resolver of its own.
        }
    }

    private static nint Load(string name, Assembly assembly, DllImportSearchPath? paths)
    {
        SupportedPlatform.Require(What);
        try
        {
            return NativeLibrary.Load(name, assembly, paths);
        }
        catch (Exception failure) when (failure is DllNotFoundException or BadImageFormatException)
        {
            throw SupportedPlatform.Refusal(
                What,
                "The library could not be loaded. Deploy runtimes/linux-x64/native/librum.so of the Rum.Client "
                    + $"package with the program.\n{failure.Message}"
            );
        }
    }
}
