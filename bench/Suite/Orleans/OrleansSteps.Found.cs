namespace Rum.Bench;

/// <content>Orleans is built in.</content>
internal static partial class OrleansSteps
{
    static partial void FindOrleans(ref bool found) => found = true;
}
