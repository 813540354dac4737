using System.Text;
using Rum.FastPath.Keys;

namespace Rum.Transport.Tests.Keys;

/// <summary>Keys of two clusters, and of a tenant of the first, read from files as everybody's.</summary>
internal static class TestKeys
{
    public static ClusterKeys Root { get; } = Make();

    public static ClusterKeys OtherRoot { get; } = Make();

    public static ClusterKeys Tenant { get; } = Read(Root.OfTenantNamed("web"));

    public static ClusterKeys Read(string text, Encoding? encoding = null)
    {
        string path = Path.GetTempFileName();
        File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
        try
        {
            return ClusterKeys.Read(path);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static ClusterKeys Make()
    {
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        ClusterKeys.Create(path);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        try
        {
            return ClusterKeys.Read(path);
        }
        finally
        {
            File.Delete(path);
        }
    }
}
