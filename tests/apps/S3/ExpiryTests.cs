using System.Text;
using System.Xml.Linq;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.S3.Http;
using Rum.S3.Operations;
using Rum.S3.Store;
using Rum.Servers;

namespace Rum.Tests;

/// <summary>Lifecycles delete what is due, and nothing else.</summary>
[Collection("session of the test process")]
public sealed class ExpiryTests(SharedSilo silo)
{
    private static readonly DateTimeOffset Begun = new(2026, 1, 10, 15, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task What_is_due_is_deleted_at_the_midnight_after()
    {
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = silo.Machines, CacheBytes = RumClientOptions.MinCacheBytes }
        );
        await using RumDirectory directory = await client.OpenDirectoryAsync("s3/due");
        await using Pulse pulse = await Pulse.StartAsync(directory, TimeSpan.FromSeconds(10), static _ => { });
        await using ObjectStore store = await ObjectStore.OpenAsync(directory, pulse, null, NullLogger.Instance);
        await store.CommitAsync(change =>
        {
            Bucket bucket = change.CreateBucket("all", "me", Begun);
            change.Set(bucket, Versioning.Enabled);
            change.Set(
                bucket,
                SettingOperations.Lifecycle,
                """
                <LifecycleConfiguration>
                  <Rule><Status>Enabled</Status><Filter><Prefix>logs/</Prefix></Filter><Expiration><Days>3</Days></Expiration>
                    <NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule>
                  <Rule><Status>Disabled</Status><Prefix></Prefix><Expiration><Days>1</Days></Expiration></Rule>
                  <Rule><Status>Enabled</Status><Expiration><Days>2147483647</Days></Expiration></Rule>
                </LifecycleConfiguration>
                """
            );
            bucket = change.Bucket("all");
            foreach (string key in (string[])["logs", "logs/a", "logs/a", "logs/b", "logs0"])
                change.Put(bucket, new StoredObject { Key = Encoding.UTF8.GetBytes(key), Created = Begun });
            return true;
        });
        var time = new StoppedTime();
        // Days after the beginning, what is deleted then, and the versions that are left.
        foreach (
            (double days, int deleted, int left) in ((double, int, int)[])
                [(0, 0, 5), (1.3, 0, 5), (1.4, 1, 4), (3.3, 0, 4), (3.4, 2, 6), (4.3, 0, 6), (5.4, 2, 4)]
        )
        {
            time.Now = Begun.AddDays(days);
            await using var expiry = new Expiry(store, time, NullLogger.Instance);
            Assert.Equal((days, deleted), (days, await expiry.PassAsync()));
            Assert.Equal(left, store.Metadata.Read(static tables => tables.From(tables.Bucket("all"), []).Count()));
        }
    }

    [Fact]
    public async Task Kept_and_locked_versions_and_objects_outside_the_prefix_stay()
    {
        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = silo.Machines, CacheBytes = RumClientOptions.MinCacheBytes }
        );
        await using RumDirectory directory = await client.OpenDirectoryAsync("s3/kept");
        await using Pulse pulse = await Pulse.StartAsync(directory, TimeSpan.FromSeconds(10), static _ => { });
        await using ObjectStore store = await ObjectStore.OpenAsync(directory, pulse, null, NullLogger.Instance);
        const string keepThree =
            "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>"
            + "<NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration>";
        ObjectLock[] locks =
        [
            new(null, null, "ON"),
            new(ObjectLock.Governance, Begun.AddDays(6), null),
            new(ObjectLock.Compliance, Begun.AddDays(4), "OFF"),
            default,
            default,
        ];
        // The versions of one object span more than one batch.
        (string Bucket, string Rule, int Versions, int Left)[] cases =
        [
            ("a-refused", "<Expiration><Days>1</Days><Unknown/></Expiration>", 1, 1),
            ("few", keepThree, 3, 3),
            ("many", keepThree, 1100, 4),
            ("marker", "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", 0, 0),
            ("marked", "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", 1, 2),
            (
                "locked",
                "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>",
                5,
                3
            ),
            ("space", "<Filter><Prefix> </Prefix></Filter><Expiration><Days>1</Days></Expiration>", 1, 1),
        ];
        await store.CommitAsync(change =>
        {
            foreach ((string name, string rule, int versions, _) in cases)
            {
                change.Set(change.CreateBucket(name, "me", Begun), Versioning.Enabled);
                Bucket bucket = change.Bucket(name);
                byte[] sent = Encoding.UTF8.GetBytes($"<L><Rule><Status>Enabled</Status>{rule}</Rule></L>");
                change.Set(bucket, SettingOperations.Lifecycle, XmlText.Write(XmlText.Read(sent)));
                for (int i = 0; i < versions; i++)
                {
                    string headers = name == "locked" ? locks[i].WriteTo("") : "";
                    change.Put(
                        bucket,
                        new StoredObject
                        {
                            Key = [(byte)'k'],
                            Created = Begun,
                            Headers = headers,
                        }
                    );
                }
                if (name.StartsWith("marke", StringComparison.Ordinal))
                    change.Delete(bucket, [(byte)'k'], Begun);
            }
            return true;
        });
        await using var expiry = new Expiry(store, new StoppedTime { Now = Begun.AddDays(5) }, NullLogger.Instance);
        await expiry.PassAsync();
        foreach ((string name, _, _, int left) in cases)
            Assert.Equal((name, left), (name, store.Metadata.Read(all => all.From(all.Bucket(name), []).Count())));
    }

    [Fact]
    public void Rules_that_arent_built_are_refused() =>
        Assert.Equal(
            "NotImplemented",
            Assert
                .Throws<S3Error>(() =>
                    LifecycleRule.Parse(XElement.Parse("<L><Rule><Status>Enabled</Status><Transition/></Rule></L>"))
                )
                .Code
        );

    private sealed class StoppedTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; }

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
