namespace Rum.Grains.Tests;

/// <summary>What is left to test where Orleans' packages could not be restored.</summary>
public sealed class BuiltWithoutOrleansTests
{
    [Fact]
    public async Task A_silo_says_that_Orleans_is_not_built_in()
    {
        (int exit, _, string errors) = await RumProcess.RunAsync("silo", "run", "--dev", "--plane", "orleans");
        Assert.Equal(2, exit);
        Assert.Contains("this build has no Orleans", errors);
    }

    [Fact]
    public void The_grains_are_tested_where_their_packages_are() =>
        Needs.Missing("Microsoft.Orleans.* (see artifacts/features.props)");
}
