using System.Net;
using System.Text;
using Rum.SharedMap.Connections;

namespace Rum.Grains.Tests.Maps;

public sealed class MapKeyTests
{
    [Fact]
    public void The_first_key_of_a_file_counts_also_in_utf16_without_a_mark()
    {
        using var directory = new TemporaryDirectory();
        string text = $"# keys\r\ntenant a {1:x16} {7:x64}\r\ntenant b {1:x16} {8:x64}\r\n";
        File.WriteAllBytes(directory.File("key"), Encoding.Unicode.GetBytes(text));
        Assert.Equal(7, MapKey.Find(directory.File("key"), new IPEndPoint(IPAddress.Loopback, 0))!.Secret[^1]);
    }
}
