using Rum.Core.Configuration;

namespace Rum.Unit.Tests.Configuration;

public sealed class ClosestNameTests
{
    private static readonly string[] Known =
    [
        "RUM_CACHE",
        "RUM_MACHINES",
        "RUM_SILO_MEMORY",
        "RUM_SILO_NAME",
        "RUM_LOG",
        "RUM_LEASE",
    ];

    [Theory]
    [InlineData("RUM_CAHCE", "RUM_CACHE")]
    [InlineData("RUM_MACHINE", "RUM_MACHINES")]
    [InlineData("RUM_SILO_MEMROY", "RUM_SILO_MEMORY")]
    [InlineData("rum_silo_memmory", "RUM_SILO_MEMORY")]
    [InlineData("RUM_SLIO_MEMORY", "RUM_SILO_MEMORY")]
    [InlineData("RUM_LOGS", "RUM_LOG")]
    [InlineData("RUM_ROOT", null)]
    [InlineData("RUM_BARREL_SIZE", null)]
    [InlineData("", null)]
    public void FindsWhatWasMeant(string name, string? expected) => Assert.Equal(expected, ClosestName.Of(name, Known));
}
