using Rum.Core;

namespace Rum.FastPath.Keys;

/// <summary>The other end of a <see cref="CertificateExchange"/>.</summary>
/// <param name="Fingerprint">The SHA-256 of the certificate that it must show.</param>
/// <param name="Owner">Whose key both ends have proved.</param>
/// <param name="Root">The id of the root key that this follows from.</param>
internal sealed record VouchedPeer(byte[] Fingerprint, KeyOwner Owner, ulong Root);
