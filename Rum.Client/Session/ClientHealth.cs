namespace Rum.Session;

/// <summary>How many silos answer and how many do not, and the titles of open segments that have lost data.</summary>
internal sealed record ClientHealth(int Serving, int Dead, string[] Lost);
