"""Offers /dev/userfaultfd to the kubelet as rum.io/userfaultfd.

It replaces k8s/userfaultfd, whose images the rig cannot pull. The device keeps the host's mode, so the pod runs as
root. The messages are those of the kubelet's device plugin API, v1beta1.
"""
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc

SOCKETS = "unix:///var/lib/kubelet/device-plugins/"
DEVICE = b"/dev/userfaultfd"
PODS_MAX = 8


def field(number, value):
    """Encodes a length-delimited protobuf field whose length fits one byte."""
    assert len(value) < 128
    return bytes([number << 3 | 2, len(value)]) + value


def message(*values):
    return b"".join(field(number, value) for number, value in enumerate(values, 1))


def list_and_watch(_request, _context):
    yield b"".join(field(1, message(b"%d" % n, b"Healthy")) for n in range(PODS_MAX))
    threading.Event().wait()


def allocate(_request, _context):
    # container_responses { devices { container_path, host_path, permissions } }
    return field(1, field(3, message(DEVICE, DEVICE, b"rw")))


server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler("v1beta1.DevicePlugin", {
    "GetDevicePluginOptions": grpc.unary_unary_rpc_method_handler(lambda _request, _context: b""),
    "ListAndWatch": grpc.unary_stream_rpc_method_handler(list_and_watch),
    "Allocate": grpc.unary_unary_rpc_method_handler(allocate),
})])
server.add_insecure_port(SOCKETS + "rum.sock")
server.start()
with grpc.insecure_channel(SOCKETS + "kubelet.sock") as kubelet:
    kubelet.unary_unary("/v1beta1.Registration/Register")(message(b"v1beta1", b"rum.sock", b"rum.io/userfaultfd"))
server.wait_for_termination()
