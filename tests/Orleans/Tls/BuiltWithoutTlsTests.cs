using Rum.Cluster.Tests;

namespace Rum.Grains.Tests.Tls;

/// <summary>What is left to test where only the TLS package could not be restored.</summary>
public sealed class BuiltWithoutTlsTests
{
    [Fact]
    public async Task A_silo_that_should_use_TLS_says_that_it_is_not_built_in_and_does_not_start_without()
    {
        using var directory = new TemporaryDirectory();
        (int exit, _, string errors) = await RumProcess.RunAsync(
            "silo",
            "run",
            "--dev",
            "--self",
            $"127.0.0.1:{Ports.Free()}",
            "--plane",
            "orleans",
            "--tls-certificate",
            directory.File("silo.p12")
        );
        Assert.Equal(2, exit);
        Assert.Contains("this build has no TLS for Orleans", errors);
    }

    [Fact]
    public void TLS_is_tested_where_its_package_is() =>
        Needs.Missing("Microsoft.Orleans.Connections.Security (see artifacts/features.props)");
}
