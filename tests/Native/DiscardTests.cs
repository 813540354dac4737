namespace Rum.Native.Tests;

/// <summary>The programs of programs/discard.c.</summary>
public sealed class DiscardTests(NativePrograms programs)
{
    [Theory]
    [InlineData("drops_what_is_here_and_what_is_not", "handler")]
    [InlineData("drops_what_is_here_and_what_is_not", "inline")]
    [InlineData("keeps_the_kernels_promise", "handler")]
    [InlineData("keeps_the_kernels_promise", "inline")]
    public void Discards(string test, string fault)
    {
        (int code, string output) = programs.RunTest("discard", test, ("RUM_FAULT", fault));
        Assert.True(code == 0 && output.Contains($"ok {test}"), output);
    }
}
