namespace Rum.Tests;

/// <summary>
/// Chooses the control plane of the silos that a test starts without <c>--plane</c>. They run the product's default,
/// Orleans, unless the test or its class has <c>[Trait("plane", "static")]</c> or RUM_TEST_PLANE names a plane.
/// </summary>
internal static class TestPlane
{
    /// <summary>The value of RUM_SILO_PLANE for the current test or class fixture; null leaves it unset.</summary>
    public static string? Setting =>
        (TestContext.Current.Test?.Traits ?? TestContext.Current.TestClass?.Traits)
            ?.GetValueOrDefault("plane")
            ?.Single()
        ?? Environment.GetEnvironmentVariable("RUM_TEST_PLANE");

    /// <summary>The value of the last <c>--plane</c> in a silo's arguments, or null.</summary>
    public static string? NamedIn(string[] arguments) =>
        Array.LastIndexOf(arguments, "--plane") is >= 0 and var option ? arguments[option + 1] : null;
}
