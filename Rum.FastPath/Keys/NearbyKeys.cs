using System.Net;
using Rum.FastPath.Drivers.SharedMemory;

namespace Rum.FastPath.Keys;

/// <summary>
/// Keys that silos leave beside their sockets, in a directory that is this user's alone: his programs, commands and
/// development silos on this machine find them there without being told. Any thread.
/// </summary>
internal static class NearbyKeys
{
    private static string Folder => Path.GetDirectoryName(SharedMemoryPath.Default(0))!;

    private static string PasswordPathOf(IPEndPoint silo) => Path.Combine(Folder, $"{silo}.password");

    /// <summary>Where the key lies that a silo at this address takes: <c>/tmp/rum-UID/IP:PORT.key</c>.</summary>
    public static string PathOf(IPEndPoint silo) => Path.Combine(Folder, $"{silo}.key");

    /// <summary>The key file of the first of these silos that has left one, null where none has.</summary>
    public static string? Find(IEnumerable<IPEndPoint> silos)
    {
        // Who made the directory before this user did could put a key of his own there.
        if (SharedMemoryListener.WhyNotPrivate(Folder) is not null)
            return null;
        return silos.Select(PathOf).FirstOrDefault(File.Exists);
    }

    /// <summary>
    /// The root key of this user's development silos, drawn where there is none yet: it stays the same, so that
    /// programs outlive them.
    /// </summary>
    /// <exception cref="KeyFileException">There is none, and none can be made.</exception>
    public static string OfDevelopment()
    {
        string path = Path.Combine(Folder, "dev.key"),
            drawn = $"{path}.{Environment.ProcessId}";
        try
        {
            // First: a key in a directory that others can write to may be one that they know.
            SharedMemoryListener.ClaimDirectory(Folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new KeyFileException($"cannot use key file {path}: {e.Message}");
        }
        if (File.Exists(path))
            return path;
        try
        {
            File.Delete(drawn);
            ClusterKeys.Create(drawn);
            // Whole or not at all: another silo may start at the same time.
            File.Move(drawn, path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (File.Exists(drawn))
                File.Delete(drawn);
            if (!File.Exists(path))
                throw new KeyFileException($"cannot create key file {path}: {e.Message}");
        }
        return path;
    }

    /// <summary>Has this user's programs find the key of the silo at this address. False: they must be told.</summary>
    public static bool TryOffer(IPEndPoint silo, string file)
    {
        try
        {
            SharedMemoryListener.ClaimDirectory(Folder);
            File.Delete(PathOf(silo));
            File.CreateSymbolicLink(PathOf(silo), Path.GetFullPath(file));
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Leaves a password that a silo has drawn for this user; returns its file, null where it can't.</summary>
    public static string? TryOfferPassword(IPEndPoint silo, string password)
    {
        try
        {
            SharedMemoryListener.ClaimDirectory(Folder);
            var options = new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            };
            using var file = new StreamWriter(PasswordPathOf(silo), options);
            file.WriteLine(password);
            return PasswordPathOf(silo);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Takes away what a silo at this address, or one before it, has left there.</summary>
    public static void Withdraw(IPEndPoint silo)
    {
        try
        {
            File.Delete(PathOf(silo));
            File.Delete(PasswordPathOf(silo));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // There is no such directory, or it isn't ours: nobody looks there.
        }
    }
}
