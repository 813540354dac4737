namespace Rum;

/// <summary>One call that has registered a map or a cache with a host.</summary>
/// <param name="OptionsName">Calls with the same name share one service.</param>
/// <param name="Configure">Sets the defaults, and then what the call asked for.</param>
internal sealed record MapRegistration(string OptionsName, Action<RumSharedMapOptions> Configure)
{
    /// <summary>Whether it asks for the same as the first call for its service.</summary>
    public bool IsHonoredAmong(IEnumerable<MapRegistration> calls)
    {
        MapRegistration first = calls.First(call => call.OptionsName == OptionsName);
        return ReferenceEquals(this, first) || Asked().IsSameAs(first.Asked());
    }

    private RumSharedMapOptions Asked()
    {
        var options = new RumSharedMapOptions();
        Configure(options);
        return options;
    }
}
