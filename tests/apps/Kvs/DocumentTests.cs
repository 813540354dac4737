namespace Rum.Tests;

/// <summary>The program of docs/using/kvs.md, word for word but for the silos that it finds.</summary>
[Collection("session of the test process")]
public sealed class DocumentTests(SharedSilo silo)
{
    [Fact]
    public async Task The_documents_program_has_its_key_again()
    {
        string root = Repository.Root;
        string[] parts = File.ReadAllText(Path.Combine(root, "tests/apps/Kvs/DocumentTests.cs"))
            .Split("        // ---\n");
        Assert.Equal(3, parts.Length);
        Assert.Contains(
            parts[1].Replace("\n        ", "\n").TrimStart(),
            File.ReadAllText(Path.Combine(root, "docs", "using/kvs.md"))
        );

        await using RumClient client = await RumClient.ConnectAsync(
            new RumClientOptions { Machines = silo.Machines, Faults = RumFaults.Inline }
        );
        Assert.Equal("hello"u8.ToArray(), await RunAsync(client));
    }

    [Fact]
    public void The_document_names_every_refusal()
    {
        string page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "using/kvs.md"));
        Assert.Equal([], ListedRefusals.Entries.Where(entry => !page.Contains($"`{entry}`")));
    }

    private static async Task<byte[]?> RunAsync(RumClient client)
    {
        // ---
        await using RumKeyValueStore store = await RumKeyValueStore.OpenAsync(
            client,
            new RumKeyValueStoreOptions { Name = "app", Memory = 256 << 20 }
        );
        await store.SetAsync("greeting"u8.ToArray(), "hello"u8.ToArray(), TimeSpan.FromHours(1));
        byte[]? value = await store.GetAsync("greeting"u8.ToArray());
        // ---
        return value;
    }
}
