using System.Reflection;
using Xunit.v3;

namespace Rum.Tests;

/// <summary>Calls <see cref="Needs.FaultsInSystemCalls"/> before each test of a class.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class NeedsFaultsInSystemCallsAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => Needs.FaultsInSystemCalls();
}
