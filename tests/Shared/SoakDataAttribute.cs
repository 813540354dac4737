using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Rum.Tests;

/// <summary>
/// A further case of a theory that takes seconds of CPU time for each. Only <see cref="Soak"/> runs it, so the theory
/// also needs an <see cref="InlineDataAttribute"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class SoakDataAttribute(params object?[] values) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod,
        DisposalTracker disposalTracker
    ) => new([new TheoryDataRow(values) { Skip = Soak.Runs ? null : "A further case: make soak" }]);

    public override bool SupportsDiscoveryEnumeration() => true;
}
