using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Rum;

namespace WebSessions;

/// <summary>ASP.NET Core's data protection keys, in one entry that instances extend by compare-and-swap.</summary>
internal sealed class SharedKeyRing(RumSharedMap map) : IXmlRepository
{
    private const string Key = "web_sessions/data-protection";

    public IReadOnlyCollection<XElement> GetAllElements() => [.. ReadAsync().GetAwaiter().GetResult().Ring.Elements()];

    public void StoreElement(XElement element, string friendlyName) => AddAsync(element).GetAwaiter().GetResult();

    private async Task<(XElement Ring, long Version)> ReadAsync() =>
        await map.GetAsync(Key) is { } entry
            ? (XElement.Parse(Encoding.UTF8.GetString(entry.Value)), entry.Version)
            : (new XElement("ring"), 0);

    private async Task AddAsync(XElement element)
    {
        while (true)
        {
            (XElement ring, long version) = await ReadAsync();
            ring.Add(element);
            if (await map.CompareAndSwapAsync(Key, version, Encoding.UTF8.GetBytes(ring.ToString())) is not null)
                return;
        }
    }
}
