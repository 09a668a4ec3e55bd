# Code generated from workers.proto by go generate. DO NOT EDIT.

import base64

from google.protobuf import descriptor_pool, message_factory

_pool = descriptor_pool.DescriptorPool()


def _message(name):
    return message_factory.GetMessageClass(_pool.FindMessageTypeByName(name))


_pool.AddSerializedFile(base64.b64decode(
    "Cg13b3JrZXJzLnByb3RvEg1lc2NhcGVtZW50LnYxIkgKEkFwcGVuZEl0ZW1zUmVxdWVzdBIYCgdzZXNz"
    "aW9uGAEgASgEUgdzZXNzaW9uEhgKB2NvbW1hbmQYAiABKAxSB2NvbW1hbmQiKwoTQXBwZW5kSXRlbXNS"
    "ZXNwb25zZRIUCgVjb2RlcxgBIAMoDVIFY29kZXMiUQoRUmVhZFN0cmVhbVJlcXVlc3QSEAoDcnVuGAEg"
    "ASgMUgNydW4SEgoEbmFtZRgCIAEoCVIEbmFtZRIWCgZvZmZzZXQYAyABKANSBm9mZnNldCJbChJSZWFk"
    "U3RyZWFtUmVzcG9uc2USLwoFaXRlbXMYASADKAsyGS5lc2NhcGVtZW50LnYxLlN0cmVhbUl0ZW1SBWl0"
    "ZW1zEhQKBWVuZGVkGAIgASgIUgVlbmRlZCKCAQoKU3RyZWFtSXRlbRIQCgNydW4YASABKAxSA3J1bhIS"
    "CgRzdGVwGAIgASgJUgRzdGVwEhgKB2F0dGVtcHQYAyABKA1SB2F0dGVtcHQSFAoFdmFsdWUYBCABKAxS"
    "BXZhbHVlEh4KCmNoZWNrcG9pbnQYBSABKA1SCmNoZWNrcG9pbnQiSAoIU2l0ZUNhbGwSGAoHc2Vzc2lv"
    "bhgBIAEoBFIHc2Vzc2lvbhISCgRub2RlGAIgASgJUgRub2RlEg4KAmlkGAMgASgJUgJpZCJsCg9FeGNo"
    "YW5nZVJlcXVlc3QSKwoEY2FsbBgBIAEoCzIXLmVzY2FwZW1lbnQudjEuU2l0ZUNhbGxSBGNhbGwSGAoH"
    "Y29udHJvbBgCIAEoDFIHY29udHJvbBISCgRkYXRhGAMgASgMUgRkYXRhIigKEEV4Y2hhbmdlUmVzcG9u"
    "c2USFAoFcmVwbHkYASABKAxSBXJlcGx5IrYBChBDbGFpbVJ1bnNSZXF1ZXN0EhgKB3Nlc3Npb24YASAB"
    "KARSB3Nlc3Npb24SGAoHY2x1c3RlchgCIAEoCVIHY2x1c3RlchIsCgZsZWFzZXMYAyADKAsyFC5lc2Nh"
    "cGVtZW50LnYxLkxlYXNlUgZsZWFzZXMSEgoEbGlzdBgEIAEoCFIEbGlzdBIUCgVhZnRlchgFIAEoDFIF"
    "YWZ0ZXISFgoGY29waWVzGAYgAygMUgZjb3BpZXMiawoRQ2xhaW1SdW5zUmVzcG9uc2USKgoFZW5kZWQY"
    "ASADKAsyFC5lc2NhcGVtZW50LnYxLkxlYXNlUgVlbmRlZBIqCgRoZWxkGAIgAygLMhYuZXNjYXBlbWVu"
    "dC52MS5IZWxkUnVuUgRoZWxkIk8KB0hlbGRSdW4SEAoDcnVuGAEgASgMUgNydW4SGAoHY3JlYXRlZBgC"
    "IAEoA1IHY3JlYXRlZBIYCgdyZXRyaWVzGAMgASgNUgdyZXRyaWVzIqMBCg9TeW5jU2l0ZVJlcXVlc3QS"
    "GAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEhYKBnN0YXR1"
    "cxgDIAEoDFIGc3RhdHVzEiEKDGNsb2NrX29mZnNldBgEIAEoA1ILY2xvY2tPZmZzZXQSIQoMZmlsZV92"
    "ZXJzaW9uGAUgASgJUgtmaWxlVmVyc2lvbiLLAQoQU3luY1NpdGVSZXNwb25zZRIWCgZyZXNlbmQYASAB"
    "KAhSBnJlc2VuZBIbCglmaWxlX25hbWUYAiABKAlSCGZpbGVOYW1lEiEKDGZpbGVfdmVyc2lvbhgDIAEo"
    "CVILZmlsZVZlcnNpb24SGwoJZmlsZV9kYXRhGAQgASgMUghmaWxlRGF0YRIdCgpmaWxlX2Vycm9yGAUg"
    "ASgJUglmaWxlRXJyb3ISIwoNcG9sbF9pbnRlcnZhbBgGIAEoA1IMcG9sbEludGVydmFsIqsBCg9PcGVu"
    "U2l0ZVJlcXVlc3QSMgoGd29ya2VyGAEgASgLMhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdFIGd29y"
    "a2VyEhgKB2NsdXN0ZXIYAiABKAlSB2NsdXN0ZXISFAoFZXBvY2gYAyABKARSBWVwb2NoEhoKCGF0dGFj"
    "aGVkGAQgASgIUghhdHRhY2hlZBIYCgdyZWZ1c2VkGAUgASgIUgdyZWZ1c2VkImAKEE9wZW5TaXRlUmVz"
    "cG9uc2USGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIYCgdjbHVzdGVyGAIgASgJUgdjbHVzdGVyEhgK"
    "B3JlZnVzYWwYAyABKAlSB3JlZnVzYWwi/AUKC09wZW5SZXF1ZXN0EhIKBG5hbWUYASABKAlSBG5hbWUS"
    "FAoFdGFza3MYAiADKAlSBXRhc2tzEhQKBXNsb3RzGAMgASgNUgVzbG90cxIYCgdwcm9jZXNzGAQgASgG"
    "Ugdwcm9jZXNzEhIKBGxhc3QYBSABKARSBGxhc3QSGgoIcGF0aWVuY2UYBiABKANSCHBhdGllbmNlEhAK"
    "A2FwcBgHIAEoCVIDYXBwEh4KCmdlbmVyYXRpb24YCCABKARSCmdlbmVyYXRpb24SFgoGcXVldWVzGAkg"
    "AygJUgZxdWV1ZXMSFAoFbGV2ZWwYCiABKA1SBWxldmVsEj4KBmxhYmVscxgLIAMoCzImLmVzY2FwZW1l"
    "bnQudjEuT3BlblJlcXVlc3QuTGFiZWxzRW50cnlSBmxhYmVscxJHCglyZXNvdXJjZXMYDCADKAsyKS5l"
    "c2NhcGVtZW50LnYxLk9wZW5SZXF1ZXN0LlJlc291cmNlc0VudHJ5UglyZXNvdXJjZXMSFAoFcGFja3MY"
    "DSABKAhSBXBhY2tzEkQKCGRlZmF1bHRzGB4gAygLMiguZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdC5E"
    "ZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29yZHMYHyABKAxSDmRlZmF1bHRSZWNv"
    "cmRzEj8KDXByZXZpb3VzX2V4aXQYKCABKAsyGi5lc2NhcGVtZW50LnYxLlByb2Nlc3NFeGl0UgxwcmV2"
    "aW91c0V4aXQaOQoLTGFiZWxzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZh"
    "bHVlOgI4ARo8Cg5SZXNvdXJjZXNFbnRyeRIQCgNrZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoDVIF"
    "dmFsdWU6AjgBGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlS"
    "BXZhbHVlOgI4ASLxAQoLUHJvY2Vzc0V4aXQSGAoHY2x1c3RlchgBIAEoCVIHY2x1c3RlchIYCgdzZXNz"
    "aW9uGAIgASgEUgdzZXNzaW9uEhQKBWNhdXNlGAMgASgNUgVjYXVzZRIUCgVsaXZlZBgEIAEoA1IFbGl2"
    "ZWQSGAoHc3VtbWFyeRgFIAEoCVIHc3VtbWFyeRIWCgZyZXBvcnQYBiABKAlSBnJlcG9ydBISCgR0YXNr"
    "GAcgASgJUgR0YXNrEhQKBXF1ZXVlGAggASgJUgVxdWV1ZRIQCgNydW4YCSABKAxSA3J1bhIUCgVmZW5j"
    "ZRgKIAEoBFIFZmVuY2UijAEKDE9wZW5SZXNwb25zZRIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEh8K"
    "C21heF9wYXlsb2FkGAIgASgNUgptYXhQYXlsb2FkEhgKB2NsdXN0ZXIYAyABKAlSB2NsdXN0ZXISJwoP"
    "ZGVmYXVsdHNfc3RvcmVkGB4gASgIUg5kZWZhdWx0c1N0b3JlZCLhAQoSU2V0RGVmYXVsdHNSZXF1ZXN0"
    "EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SSwoIZGVmYXVsdHMYAiADKAsyLy5lc2NhcGVtZW50LnYx"
    "LlNldERlZmF1bHRzUmVxdWVzdC5EZWZhdWx0c0VudHJ5UghkZWZhdWx0cxInCg9kZWZhdWx0X3JlY29y"
    "ZHMYAyABKAxSDmRlZmF1bHRSZWNvcmRzGjsKDURlZmF1bHRzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkS"
    "FAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ASIVChNTZXREZWZhdWx0c1Jlc3BvbnNlItwCCg5EZWNsYXJl"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEjEKBWZpbGVzGAIgAygLMhsuZXNjYXBlbWVu"
    "dC52MS5TY2hlZHVsZUZpbGVSBWZpbGVzEjsKCXNjaGVkdWxlcxgDIAMoCzIdLmVzY2FwZW1lbnQudjEu"
    "U2NoZWR1bGVSZWNvcmRSCXNjaGVkdWxlcxJBCgZxdWV1ZXMYBCADKAsyKS5lc2NhcGVtZW50LnYxLkRl"
    "Y2xhcmVSZXF1ZXN0LlF1ZXVlc0VudHJ5UgZxdWV1ZXMSFAoFcHJ1bmUYBSABKAhSBXBydW5lEhIKBHpv"
    "bmUYBiABKAlSBHpvbmUSGAoHY2x1c3RlchgHIAEoCVIHY2x1c3Rlcho5CgtRdWV1ZXNFbnRyeRIQCgNr"
    "ZXkYASABKAlSA2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBIjYKDFNjaGVkdWxlRmlsZRISCgRu"
    "YW1lGAEgASgJUgRuYW1lEhIKBGRhdGEYAiABKAxSBGRhdGEiQwoOU2NoZWR1bGVSZWNvcmQSGAoHY29t"
    "bWFuZBgBIAEoDFIHY29tbWFuZBIXCgdieV9uYW1lGAIgASgNUgZieU5hbWUiRwoPRGVjbGFyZVJlc3Bv"
    "bnNlEhoKCHdhcm5pbmdzGAEgAygJUgh3YXJuaW5ncxIYCgdwZW5kaW5nGAIgASgJUgdwZW5kaW5nItMB"
    "CgpGcm9tV29ya2VyEi8KBmF0dGFjaBgBIAEoCzIVLmVzY2FwZW1lbnQudjEuQXR0YWNoSABSBmF0dGFj"
    "aBIvCgZjcmVkaXQYAiABKAsyFS5lc2NhcGVtZW50LnYxLkNyZWRpdEgAUgZjcmVkaXQSKQoEcGluZxgD"
    "IAEoCzITLmVzY2FwZW1lbnQudjEuUGluZ0gAUgRwaW5nEi8KBnJldGlyZRgEIAEoCzIVLmVzY2FwZW1l"
    "bnQudjEuUmV0aXJlSABSBnJldGlyZUIHCgVmcmFtZSKwAwoKRnJvbUxlYWRlchI1CghhdHRhY2hlZBgB"
    "IAEoCzIXLmVzY2FwZW1lbnQudjEuQXR0YWNoZWRIAFIIYXR0YWNoZWQSMgoHcmVmdXNlZBgCIAEoCzIW"
    "LmVzY2FwZW1lbnQudjEuUmVmdXNlZEgAUgdyZWZ1c2VkEi8KBmFzc2lnbhgDIAEoCzIVLmVzY2FwZW1l"
    "bnQudjEuQXNzaWduSABSBmFzc2lnbhIvCgZjYW5jZWwYBCABKAsyFS5lc2NhcGVtZW50LnYxLkNhbmNl"
    "bEgAUgZjYW5jZWwSKQoEcG9uZxgFIAEoCzITLmVzY2FwZW1lbnQudjEuUG9uZ0gAUgRwb25nEjIKB3Jl"
    "dGlyZWQYBiABKAsyFi5lc2NhcGVtZW50LnYxLlJldGlyZWRIAFIHcmV0aXJlZBI1CghmcmFnbWVudBgU"
    "IAEoCzIXLmVzY2FwZW1lbnQudjEuRnJhZ21lbnRIAFIIZnJhZ21lbnQSNgoJc2l0ZV9jYWxsGDIgASgL"
    "MhcuZXNjYXBlbWVudC52MS5TaXRlQ2FsbEgAUghzaXRlQ2FsbEIHCgVmcmFtZSIyCghGcmFnbWVudBIS"
    "CgRkYXRhGAEgASgMUgRkYXRhEhIKBGxhc3QYAiABKAhSBGxhc3QigwMKBkF0dGFjaBIYCgdzZXNzaW9u"
    "GAEgASgEUgdzZXNzaW9uEhIKBHRlcm0YAiABKARSBHRlcm0SLQoGY3JlZGl0GAMgASgLMhUuZXNjYXBl"
    "bWVudC52MS5DcmVkaXRSBmNyZWRpdBIoCgRoZWxkGAQgAygLMhQuZXNjYXBlbWVudC52MS5MZWFzZVIE"
    "aGVsZBIYCgdyZWNvcmRzGAUgASgIUgdyZWNvcmRzEhgKB2NsdXN0ZXIYBiABKAlSB2NsdXN0ZXISHAoJ"
    "ZnJhZ21lbnRzGBQgASgIUglmcmFnbWVudHMSLQoSaGVhcnRiZWF0X3RpbWVvdXRzGCggASgIUhFoZWFy"
    "dGJlYXRUaW1lb3V0cxI+Chthc3NpZ25lZF9oZWFydGJlYXRfdGltZW91dHMYKSABKAhSGWFzc2lnbmVk"
    "SGVhcnRiZWF0VGltZW91dHMSEgoEc2l0ZRgyIAEoCFIEc2l0ZRIdCgpzaXRlX2NhbGxzGDMgASgIUglz"
    "aXRlQ2FsbHMiTAoGQ3JlZGl0EhAKA2FueRgBIAEoDVIDYW55EhoKCGNyaXRpY2FsGAIgASgNUghjcml0"
    "aWNhbBIUCgVzbG90cxgDIAEoDVIFc2xvdHMikwIKBFBpbmcSEgoEc2VudBgBIAEoA1IEc2VudBISCgR3"
    "YWxsGAIgASgDUgR3YWxsEicKBHNhaWQYAyADKAsyEy5lc2NhcGVtZW50LnYxLlNhaWRSBHNhaWQSFAoF"
    "cGF1c2UYBCABKANSBXBhdXNlEhYKBmhlYWx0aBgFIAEoDVIGaGVhbHRoEiEKDGhlYWx0aF9jYXVzZRgG"
    "IAEoCVILaGVhbHRoQ2F1c2USHwoLbWVtb3J5X3VzZWQYByABKARSCm1lbW9yeVVzZWQSKQoQbWVtb3J5"
    "X2F2YWlsYWJsZRgIIAEoBFIPbWVtb3J5QXZhaWxhYmxlEh0KCnJvdW5kX3RyaXAYCSABKANSCXJvdW5k"
    "VHJpcCJMCgRTYWlkEhQKBWZlbmNlGAEgASgEUgVmZW5jZRIaCghwcm9ncmVzcxgCIAEoAVIIcHJvZ3Jl"
    "c3MSEgoEbm90ZRgDIAEoCVIEbm90ZSIICgZSZXRpcmUiSgoIQXR0YWNoZWQSEgoEdGVybRgBIAEoBFIE"
    "dGVybRIqCgVlbmRlZBgCIAMoCzIULmVzY2FwZW1lbnQudjEuRW5kZWRSBWVuZGVkIncKB1JlZnVzZWQS"
    "LAoDd2h5GAEgASgOMhouZXNjYXBlbWVudC52MS5SZWZ1c2VkLldoeVIDd2h5Ij4KA1doeRILCgdVTktO"
    "T1dOEAASDwoLTk9UX0xFQURJTkcQARIOCgpOT19TRVNTSU9OEAISCQoFRU5ERUQQAyJhCgZBc3NpZ24S"
    "DgoCYXQYASABKANSAmF0Ei0KBHJ1bnMYAiADKAsyGS5lc2NhcGVtZW50LnYxLkFzc2lnbm1lbnRSBHJ1"
    "bnMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyLlBQoKQXNzaWdubWVudBIQCgNydW4YASABKAxSA3J1"
    "bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDZHVlGAMgASgDUgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFz"
    "axIUCgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoHYXR0ZW1wdBgGIAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0"
    "GAcgASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxlGAggASgJUghzY2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQY"
    "CSABKANSC3NjaGVkdWxlZEF0EiAKC3RyYWNlcGFyZW50GAogASgJUgt0cmFjZXBhcmVudBIeCgpjaGVj"
    "a3BvaW50GAsgASgMUgpjaGVja3BvaW50EjcKBG1ldGEYDCADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2ln"
    "bm1lbnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVzZXMYDSADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1l"
    "bnQuVXNlc0VudHJ5UgR1c2VzEicKD2lkZW1wb3RlbmN5X2tleRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkS"
    "HAoJZXhjbHVzaXZlGA8gASgIUglleGNsdXNpdmUSIAoMYXRfbW9zdF9vbmNlGBAgASgIUgphdE1vc3RP"
    "bmNlEh0KCmlucHV0X2Zyb20YESABKAxSCWlucHV0RnJvbRIrChFoZWFydGJlYXRfdGltZW91dBgSIAEo"
    "A1IQaGVhcnRiZWF0VGltZW91dBIlCg5pbnB1dF9zY2hlZHVsZRgZIAEoCVINaW5wdXRTY2hlZHVsZRo3"
    "CglNZXRhRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKAlSBXZhbHVlOgI4ARo3CglV"
    "c2VzRW50cnkSEAoDa2V5GAEgASgJUgNrZXkSFAoFdmFsdWUYAiABKA1SBXZhbHVlOgI4ASI0CgZDYW5j"
    "ZWwSKgoFZW5kZWQYASADKAsyFC5lc2NhcGVtZW50LnYxLkVuZGVkUgVlbmRlZCKSAQoEUG9uZxISCgRz"
    "ZW50GAEgASgDUgRzZW50EhsKCXNlbnRfd2FsbBgCIAEoA1IIc2VudFdhbGwSEAoDZ290GAMgASgDUgNn"
    "b3QSGQoIZ290X3dhbGwYBCABKANSB2dvdFdhbGwSDgoCYXQYBSABKANSAmF0EhwKCWNvbnRlc3RlZBgy"
    "IAEoCFIJY29udGVzdGVkIgkKB1JldGlyZWQiLwoFTGVhc2USEAoDcnVuGAEgASgMUgNydW4SFAoFZmVu"
    "Y2UYAiABKARSBWZlbmNlIqUBCgVFbmRlZBIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIF"
    "ZmVuY2USKgoDd2h5GAMgASgOMhguZXNjYXBlbWVudC52MS5FbmRlZC5XaHlSA3doeSJICgNXaHkSCwoH"
    "VU5LTk9XThAAEggKBExPU1QQARIMCghDQU5DRUxFRBACEg0KCVRJTUVEX09VVBADEg0KCVBSRUVNUFRF"
    "RBAEIuQDCgZSZXBvcnQSEAoDcnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEjcKB291"
    "dGNvbWUYAyABKA4yHS5lc2NhcGVtZW50LnYxLlJlcG9ydC5PdXRjb21lUgdvdXRjb21lEhgKB3N0YXJ0"
    "ZWQYBCABKANSB3N0YXJ0ZWQSGgoIZmluaXNoZWQYBSABKANSCGZpbmlzaGVkEhYKBnJlc3VsdBgGIAEo"
    "DFIGcmVzdWx0EhQKBWVycm9yGAcgASgJUgVlcnJvchIaCghwYW5pY2tlZBgIIAEoCFIIcGFuaWNrZWQS"
    "FAoFZGVsYXkYCSABKANSBWRlbGF5Ei4KE2hlYXJ0YmVhdF90aW1lZF9vdXQYCiABKAhSEWhlYXJ0YmVh"
    "dFRpbWVkT3V0IrIBCgdPdXRjb21lEgsKB1VOS05PV04QABINCglTVUNDRUVERUQQARIKCgZGQUlMRUQQ"
    "AhINCglQRVJNQU5FTlQQAxIPCgtSRVRSWV9BRlRFUhAEEgsKB1NOT09aRUQQBRIMCghSRUxFQVNFRBAG"
    "Eg8KC0lOVEVSUlVQVEVEEAcSDAoIQ0FOQ0VMRUQQCRIOCgpVTlJFQURBQkxFEAoSCQoFV0FJVFMQCxIK"
    "CgZNSVNGSVQQDSJ0Cg1SZXBvcnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SLwoHcmVw"
    "b3J0cxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuUmVwb3J0UgdyZXBvcnRzEhgKB3JlY29yZHMYAyABKAxS"
    "B3JlY29yZHMiJAoOUmVwb3J0UmVzcG9uc2USEgoEbGF0ZRgBIAMoDVIEbGF0ZSJpChFDaGVja3BvaW50"
    "UmVxdWVzdBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNl"
    "GAMgASgEUgVmZW5jZRISCgRkYXRhGAQgASgMUgRkYXRhIhQKEkNoZWNrcG9pbnRSZXNwb25zZSJZCgpT"
    "YXlSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SMQoIc3BlZWNoZXMYAiADKAsyFS5lc2Nh"
    "cGVtZW50LnYxLlNwZWVjaFIIc3BlZWNoZXMijQEKBlNwZWVjaBIQCgNydW4YASABKAxSA3J1bhIUCgVm"
    "ZW5jZRgCIAEoBFIFZmVuY2USGAoHYXR0ZW1wdBgDIAEoDVIHYXR0ZW1wdBIWCgZvZmZzZXQYBCABKANS"
    "Bm9mZnNldBIpCgVsaW5lcxgFIAMoCzITLmVzY2FwZW1lbnQudjEuTGluZVIFbGluZXMidAoETGluZRIW"
    "CgZudW1iZXIYASABKANSBm51bWJlchISCgR0aW1lGAIgASgDUgR0aW1lEhYKBnNvdXJjZRgDIAEoCVIG"
    "c291cmNlEhQKBWxldmVsGAQgASgRUgVsZXZlbBISCgR0ZXh0GAUgASgJUgR0ZXh0Ig0KC1NheVJlc3Bv"
    "bnNlInkKC1dhaXRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Npb24SEAoDcnVuGAIgASgMUgNy"
    "dW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhQKBXF1ZXVlGAQgASgJUgVxdWV1ZRISCgRiYWNrGAUgASgI"
    "UgRiYWNrIiQKDFdhaXRSZXNwb25zZRIUCgVhZ2FpbhgBIAEoCFIFYWdhaW4ixAIKDFN0ZXBzUmVxdWVz"
    "dBIYCgdzZXNzaW9uGAEgASgEUgdzZXNzaW9uEhAKA3J1bhgCIAEoDFIDcnVuEhQKBWZlbmNlGAMgASgE"
    "UgVmZW5jZRISCgNhZGQYBCABKAxIAFIDYWRkEhIKA2dldBgFIAEoDEgAUgNnZXQSFgoFYXdhaXQYBiAB"
    "KAxIAFIFYXdhaXQSGAoGY2FuY2VsGAcgASgMSABSBmNhbmNlbBIUCgRsaXZlGAggASgNSABSBGxpdmUS"
    "FgoFbGV2ZWwYFCABKAhIAFIFbGV2ZWwSLQoRYnJvYWRjYXN0X3RhcmdldHMYFSABKAhIAFIQYnJvYWRj"
    "YXN0VGFyZ2V0cxIeCglpbmhlcml0ZWQYFiABKAlIAFIJaW5oZXJpdGVkEhQKBHBhZ2UYFyABKAxIAFIE"
    "cGFnZUIFCgNhc2si9gEKDVN0ZXBzUmVzcG9uc2USFgoGcmVjb3JkGAEgASgMUgZyZWNvcmQSFgoGbWlz"
    "c2VkGAIgASgIUgZtaXNzZWQSEgoEbGl2ZRgDIAMoDFIEbGl2ZRISCgRsYXN0GAQgASgNUgRsYXN0EhQK"
    "BWxldmVsGBQgASgNUgVsZXZlbBIrChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoDFIQYnJvYWRjYXN0VGFy"
    "Z2V0cxIYCgdzZXR0bGVkGBYgAygMUgdzZXR0bGVkEhwKCXVuc2V0dGxlZBgXIAMoDFIJdW5zZXR0bGVk"
    "EhIKBG5leHQYGCABKAxSBG5leHQiKAoMQ2xvc2VSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Np"
    "b24iDwoNQ2xvc2VSZXNwb25zZSKaAQoORW5xdWV1ZVJlcXVlc3QSFAoFY2FsbHMYASABKAxSBWNhbGxz"
    "EiAKC3RyYWNlcGFyZW50GAIgASgJUgt0cmFjZXBhcmVudBIrCgRydW5zGAMgAygLMhcuZXNjYXBlbWVu"
    "dC52MS5OYW1lZFJ1blIEcnVucxIjCg10cmFjZV9jb250ZXh0GB4gASgJUgx0cmFjZUNvbnRleHQinAEK"
    "CE5hbWVkUnVuEg4KAmlkGAEgASgMUgJpZBISCgR0YXNrGAIgASgJUgR0YXNrEhQKBWlucHV0GAMgASgM"
    "UgVpbnB1dBIYCgdvcHRpb25zGAQgASgJUgdvcHRpb25zEhQKBWRlbGF5GAUgASgDUgVkZWxheRIOCgJh"
    "dBgGIAEoA1ICYXQSFgoGdW5pcXVlGAcgASgJUgZ1bmlxdWUiXQoPRW5xdWV1ZVJlc3BvbnNlEjYKCGV4"
    "aXN0aW5nGAEgAygLMhouZXNjYXBlbWVudC52MS5FeGlzdGluZ1J1blIIZXhpc3RpbmcSEgoEcnVucxgC"
    "IAMoDFIEcnVucyJZCgpSdW5SZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhYKBndhaXRlchgCIAEoDFIG"
    "d2FpdGVyEiEKDHdhaXRlcl9mZW5jZRgDIAEoBFILd2FpdGVyRmVuY2UiHwoLUnVuUmVzcG9uc2USEAoD"
    "cnVuGAEgASgMUgNydW4iSwoLRmluZFJlcXVlc3QSEgoEdGFzaxgBIAEoCVIEdGFzaxIQCgNrZXkYAiAB"
    "KAlSA2tleRIWCgZ0ZW5hbnQYAyABKAlSBnRlbmFudCIgCgxGaW5kUmVzcG9uc2USEAoDcnVuGAEgASgM"
    "UgNydW4iSAoMV2F0Y2hSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5j"
    "ZRIQCgNzZXEYAyABKARSA3NlcSJ6Cg1XYXRjaFJlc3BvbnNlEi8KBG5leHQYASABKAsyGy5lc2NhcGVt"
    "ZW50LnYxLldhdGNoUmVxdWVzdFIEbmV4dBIcCglwdWJsaXNoZXIYAiABKAxSCXB1Ymxpc2hlchIaCghm"
    "aW5pc2hlZBgDIAEoCFIIZmluaXNoZWQiJQoLTGlzdFJlcXVlc3QSFgoGZmlsdGVyGAEgASgMUgZmaWx0"
    "ZXIiNgoMTGlzdFJlc3BvbnNlEhIKBHJ1bnMYASADKAxSBHJ1bnMSEgoEbW9yZRgCIAEoCFIEbW9yZSIQ"
    "Cg5DYW5jZWxSZXNwb25zZSKGAQoNU2lnbmFsUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1l"
    "GAIgASgJUgRuYW1lEhQKBXZhbHVlGAMgASgMUgV2YWx1ZRI5CghleHRlbmRlZBgUIAEoCzIdLmVzY2Fw"
    "ZW1lbnQudjEuRXh0ZW5kZWRTaWduYWxSCGV4dGVuZGVkImQKDkV4dGVuZGVkU2lnbmFsEhIKBG5hbWUY"
    "ASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNrZXkSFAoFc3RhcnQYAyABKAxSBXN0YXJ0EhYKBnNlbmRl"
    "chgEIAEoDFIGc2VuZGVyIjgKDlNpZ25hbFJlc3BvbnNlEhAKA3J1bhgUIAEoDFIDcnVuEhQKBWFnYWlu"
    "GBUgASgIUgVhZ2FpbiIiCg5VcGRhdGVSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLChFBd2FpdFJl"
    "cGx5UmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhISCgRuYW1lGAIgASgJUgRuYW1lEhAKA2tleRgDIAEo"
    "CVIDa2V5IioKEkF3YWl0UmVwbHlSZXNwb25zZRIUCgVyZXBseRgBIAEoDFIFcmVwbHkiZQoLTG9nc1Jl"
    "cXVlc3QSEAoDcnVuGAEgASgMUgNydW4SGAoHYXR0ZW1wdBgCIAEoDVIHYXR0ZW1wdBISCgRsYXN0GAMg"
    "ASgNUgRsYXN0EhYKBmZvbGxvdxgEIAEoCFIGZm9sbG93IkEKDExvZ3NSZXNwb25zZRIxCghzcGVlY2hl"
    "cxgBIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hlcyJ0CgVGYXVsdBISCgRuYW1lGAEg"
    "ASgJUgRuYW1lEhAKA2tleRgCIAEoCVIDa2V5EhAKA3J1bhgDIAEoDFIDcnVuEhIKBHdoYXQYBCABKAlS"
    "BHdoYXQSHwoLcmV0cnlfYWZ0ZXIYBSABKANSCnJldHJ5QWZ0ZXIiSwoLRXhpc3RpbmdSdW4SEgoEY2Fs"
    "bBgBIAEoDVIEY2FsbBIQCgNydW4YAiABKAxSA3J1bhIWCgZtZXJnZWQYAyABKAhSBm1lcmdlZCItChFS"
    "ZXNjaGVkdWxlUmVxdWVzdBIYCgdjb21tYW5kGAEgASgMUgdjb21tYW5kIhQKElJlc2NoZWR1bGVSZXNw"
    "b25zZSJhChRFZGl0U2NoZWR1bGVzUmVxdWVzdBIWCgZhY3Rpb24YASABKAlSBmFjdGlvbhIxCgVlZGl0"
    "cxgCIAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVFZGl0UgVlZGl0cyKkAQoMU2NoZWR1bGVFZGl0"
    "Eg4KAmlkGAEgASgJUgJpZBIWCgZmaWVsZHMYAiABKAxSBmZpZWxkcxIQCgNydW4YAyABKAxSA3J1bhI1"
    "CgZyZWNvcmQYBCABKAsyHS5lc2NhcGVtZW50LnYxLlNjaGVkdWxlUmVjb3JkUgZyZWNvcmQSIwoNem9u"
    "ZV9yZXNvbHZlZBgFIAEoCFIMem9uZVJlc29sdmVkIlAKFUVkaXRTY2hlZHVsZXNSZXNwb25zZRI3Cgdy"
    "ZXN1bHRzGAEgAygLMh0uZXNjYXBlbWVudC52MS5TY2hlZHVsZVJlc3VsdFIHcmVzdWx0cyKaAQoOU2No"
    "ZWR1bGVSZXN1bHQSGAoHb3V0Y29tZRgBIAEoCVIHb3V0Y29tZRISCgRjb2RlGAIgASgNUgRjb2RlEhgK"
    "B21lc3NhZ2UYAyABKAlSB21lc3NhZ2USKgoFZmF1bHQYBCABKAsyFC5lc2NhcGVtZW50LnYxLkZhdWx0"
    "UgVmYXVsdBIUCgVmaWVsZBgFIAEoCVIFZmllbGQirwIKFFJlYWRTY2hlZHVsZXNSZXF1ZXN0Eg4KAmlk"
    "GAEgASgJUgJpZBIYCgd0ZW5hbnRzGAIgAygJUgd0ZW5hbnRzEhQKBXRhc2tzGAMgAygJUgV0YXNrcxIW"
    "CgZxdWV1ZXMYBCADKAlSBnF1ZXVlcxIWCgZwcmVmaXgYBSABKAlSBnByZWZpeBISCgR0ZXh0GAYgASgJ"
    "UgR0ZXh0EhsKCWJ5X3BhdXNlZBgHIAEoCFIIYnlQYXVzZWQSFgoGcGF1c2VkGAggASgIUgZwYXVzZWQS"
    "GAoHZmFpbGluZxgJIAEoCFIHZmFpbGluZxIUCgVhZnRlchgKIAEoCVIFYWZ0ZXISFAoFbGltaXQYCyAB"
    "KA1SBWxpbWl0EhgKB3JlY29yZHMYDCABKAhSB3JlY29yZHMiZgoVUmVhZFNjaGVkdWxlc1Jlc3BvbnNl"
    "EjkKCXNjaGVkdWxlcxgBIAMoCzIbLmVzY2FwZW1lbnQudjEuU2NoZWR1bGVJbmZvUglzY2hlZHVsZXMS"
    "EgoEbW9yZRgCIAEoCFIEbW9yZSL6AQoMU2NoZWR1bGVJbmZvEg4KAmlkGAEgASgJUgJpZBIYCgd2ZXJz"
    "aW9uGAIgASgEUgd2ZXJzaW9uEhIKBHRhc2sYAyABKAlSBHRhc2sSFAoFcXVldWUYBCABKAlSBXF1ZXVl"
    "EhYKBnRlbmFudBgFIAEoCVIGdGVuYW50EhYKBnBhdXNlZBgGIAEoCFIGcGF1c2VkEhoKCGRlY2xhcmVk"
    "GAcgASgIUghkZWNsYXJlZBISCgRuZXh0GAggASgDUgRuZXh0Eh4KCmRlZmluaXRpb24YCSABKAxSCmRl"
    "ZmluaXRpb24SFgoGcmVjb3JkGAogASgMUgZyZWNvcmQyrQQKB1dvcmtlcnMSPwoET3BlbhIaLmVzY2Fw"
    "ZW1lbnQudjEuT3BlblJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLk9wZW5SZXNwb25zZRJACgRXb3JrEhku"
    "ZXNjYXBlbWVudC52MS5Gcm9tV29ya2VyGhkuZXNjYXBlbWVudC52MS5Gcm9tTGVhZGVyKAEwARJFCgZS"
    "ZXBvcnQSHC5lc2NhcGVtZW50LnYxLlJlcG9ydFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlJlcG9ydFJl"
    "c3BvbnNlElEKCkNoZWNrcG9pbnQSIC5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXF1ZXN0GiEuZXNj"
    "YXBlbWVudC52MS5DaGVja3BvaW50UmVzcG9uc2USPAoDU2F5EhkuZXNjYXBlbWVudC52MS5TYXlSZXF1"
    "ZXN0GhouZXNjYXBlbWVudC52MS5TYXlSZXNwb25zZRI/CgRXYWl0EhouZXNjYXBlbWVudC52MS5XYWl0"
    "UmVxdWVzdBobLmVzY2FwZW1lbnQudjEuV2FpdFJlc3BvbnNlEkIKBVN0ZXBzEhsuZXNjYXBlbWVudC52"
    "MS5TdGVwc1JlcXVlc3QaHC5lc2NhcGVtZW50LnYxLlN0ZXBzUmVzcG9uc2USQgoFQ2xvc2USGy5lc2Nh"
    "cGVtZW50LnYxLkNsb3NlUmVxdWVzdBocLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXNwb25zZTKuAQoMRGVj"
    "bGFyYXRpb25zElQKC1NldERlZmF1bHRzEiEuZXNjYXBlbWVudC52MS5TZXREZWZhdWx0c1JlcXVlc3Qa"
    "Ii5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVzcG9uc2USSAoHRGVjbGFyZRIdLmVzY2FwZW1lbnQu"
    "djEuRGVjbGFyZVJlcXVlc3QaHi5lc2NhcGVtZW50LnYxLkRlY2xhcmVSZXNwb25zZTLdAwoEUnVucxJI"
    "CgdFbnF1ZXVlEh0uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVxdWVzdBoeLmVzY2FwZW1lbnQudjEuRW5x"
    "dWV1ZVJlc3BvbnNlEjwKA0dldBIZLmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQu"
    "djEuUnVuUmVzcG9uc2USPgoFQXdhaXQSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaGi5lc2NhcGVt"
    "ZW50LnYxLlJ1blJlc3BvbnNlEj8KBExpc3QSGi5lc2NhcGVtZW50LnYxLkxpc3RSZXF1ZXN0GhsuZXNj"
    "YXBlbWVudC52MS5MaXN0UmVzcG9uc2USQgoGQ2FuY2VsEhkuZXNjYXBlbWVudC52MS5SdW5SZXF1ZXN0"
    "Gh0uZXNjYXBlbWVudC52MS5DYW5jZWxSZXNwb25zZRJFCgZTaWduYWwSHC5lc2NhcGVtZW50LnYxLlNp"
    "Z25hbFJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLlNpZ25hbFJlc3BvbnNlEkEKBExvZ3MSGi5lc2NhcGVt"
    "ZW50LnYxLkxvZ3NSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5Mb2dzUmVzcG9uc2UwATLDAQoJU2NoZWR1"
    "bGVzEloKDUVkaXRTY2hlZHVsZXMSIy5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVsZXNSZXF1ZXN0GiQu"
    "ZXNjYXBlbWVudC52MS5FZGl0U2NoZWR1bGVzUmVzcG9uc2USWgoNUmVhZFNjaGVkdWxlcxIjLmVzY2Fw"
    "ZW1lbnQudjEuUmVhZFNjaGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLlJlYWRTY2hlZHVsZXNS"
    "ZXNwb25zZTJfCgpSdW5VcGRhdGVzElEKClJlc2NoZWR1bGUSIC5lc2NhcGVtZW50LnYxLlJlc2NoZWR1"
    "bGVSZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5SZXNjaGVkdWxlUmVzcG9uc2UysgEKB1N0cmVhbXMSVAoL"
    "QXBwZW5kSXRlbXMSIS5lc2NhcGVtZW50LnYxLkFwcGVuZEl0ZW1zUmVxdWVzdBoiLmVzY2FwZW1lbnQu"
    "djEuQXBwZW5kSXRlbXNSZXNwb25zZRJRCgpSZWFkU3RyZWFtEiAuZXNjYXBlbWVudC52MS5SZWFkU3Ry"
    "ZWFtUmVxdWVzdBohLmVzY2FwZW1lbnQudjEuUmVhZFN0cmVhbVJlc3BvbnNlMpABCglSdW5Mb29rdXAS"
    "PwoERmluZBIaLmVzY2FwZW1lbnQudjEuRmluZFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkZpbmRSZXNw"
    "b25zZRJCCgVXYXRjaBIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0GhwuZXNjYXBlbWVudC52MS5X"
    "YXRjaFJlc3BvbnNlMqsBCg9Xb3JrZmxvd1VwZGF0ZXMSRQoGVXBkYXRlEhwuZXNjYXBlbWVudC52MS5T"
    "aWduYWxSZXF1ZXN0Gh0uZXNjYXBlbWVudC52MS5VcGRhdGVSZXNwb25zZRJRCgpBd2FpdFJlcGx5EiAu"
    "ZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVxdWVzdBohLmVzY2FwZW1lbnQudjEuQXdhaXRSZXBseVJl"
    "c3BvbnNlMqEBCgVTaXRlcxJLCghPcGVuU2l0ZRIeLmVzY2FwZW1lbnQudjEuT3BlblNpdGVSZXF1ZXN0"
    "Gh8uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlc3BvbnNlEksKCFN5bmNTaXRlEh4uZXNjYXBlbWVudC52"
    "MS5TeW5jU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVzcG9uc2UyXAoKU2l0ZUNs"
    "YWltcxJOCglDbGFpbVJ1bnMSHy5lc2NhcGVtZW50LnYxLkNsYWltUnVuc1JlcXVlc3QaIC5lc2NhcGVt"
    "ZW50LnYxLkNsYWltUnVuc1Jlc3BvbnNlMlgKCVNpdGVDYWxscxJLCghFeGNoYW5nZRIeLmVzY2FwZW1l"
    "bnQudjEuRXhjaGFuZ2VSZXF1ZXN0Gh8uZXNjYXBlbWVudC52MS5FeGNoYW5nZVJlc3BvbnNlQjtaOWdp"
    "dGh1Yi5jb20vZXNjYXBlbWVudC1nby9zY2hlZHVsZXIvd29ya2VyL3JlbW90ZS9yZW1vdGVwYmIGcHJv"
    "dG8z"
))
AppendItemsRequest = _message("escapement.v1.AppendItemsRequest")
AppendItemsResponse = _message("escapement.v1.AppendItemsResponse")
ReadStreamRequest = _message("escapement.v1.ReadStreamRequest")
ReadStreamResponse = _message("escapement.v1.ReadStreamResponse")
StreamItem = _message("escapement.v1.StreamItem")
SiteCall = _message("escapement.v1.SiteCall")
ExchangeRequest = _message("escapement.v1.ExchangeRequest")
ExchangeResponse = _message("escapement.v1.ExchangeResponse")
ClaimRunsRequest = _message("escapement.v1.ClaimRunsRequest")
ClaimRunsResponse = _message("escapement.v1.ClaimRunsResponse")
HeldRun = _message("escapement.v1.HeldRun")
SyncSiteRequest = _message("escapement.v1.SyncSiteRequest")
SyncSiteResponse = _message("escapement.v1.SyncSiteResponse")
OpenSiteRequest = _message("escapement.v1.OpenSiteRequest")
OpenSiteResponse = _message("escapement.v1.OpenSiteResponse")
OpenRequest = _message("escapement.v1.OpenRequest")
ProcessExit = _message("escapement.v1.ProcessExit")
OpenResponse = _message("escapement.v1.OpenResponse")
SetDefaultsRequest = _message("escapement.v1.SetDefaultsRequest")
SetDefaultsResponse = _message("escapement.v1.SetDefaultsResponse")
DeclareRequest = _message("escapement.v1.DeclareRequest")
ScheduleFile = _message("escapement.v1.ScheduleFile")
ScheduleRecord = _message("escapement.v1.ScheduleRecord")
DeclareResponse = _message("escapement.v1.DeclareResponse")
FromWorker = _message("escapement.v1.FromWorker")
FromLeader = _message("escapement.v1.FromLeader")
Fragment = _message("escapement.v1.Fragment")
Attach = _message("escapement.v1.Attach")
Credit = _message("escapement.v1.Credit")
Ping = _message("escapement.v1.Ping")
Said = _message("escapement.v1.Said")
Retire = _message("escapement.v1.Retire")
Attached = _message("escapement.v1.Attached")
Refused = _message("escapement.v1.Refused")
Assign = _message("escapement.v1.Assign")
Assignment = _message("escapement.v1.Assignment")
Cancel = _message("escapement.v1.Cancel")
Pong = _message("escapement.v1.Pong")
Retired = _message("escapement.v1.Retired")
Lease = _message("escapement.v1.Lease")
Ended = _message("escapement.v1.Ended")
Report = _message("escapement.v1.Report")
ReportRequest = _message("escapement.v1.ReportRequest")
ReportResponse = _message("escapement.v1.ReportResponse")
CheckpointRequest = _message("escapement.v1.CheckpointRequest")
CheckpointResponse = _message("escapement.v1.CheckpointResponse")
SayRequest = _message("escapement.v1.SayRequest")
Speech = _message("escapement.v1.Speech")
Line = _message("escapement.v1.Line")
SayResponse = _message("escapement.v1.SayResponse")
WaitRequest = _message("escapement.v1.WaitRequest")
WaitResponse = _message("escapement.v1.WaitResponse")
StepsRequest = _message("escapement.v1.StepsRequest")
StepsResponse = _message("escapement.v1.StepsResponse")
CloseRequest = _message("escapement.v1.CloseRequest")
CloseResponse = _message("escapement.v1.CloseResponse")
EnqueueRequest = _message("escapement.v1.EnqueueRequest")
NamedRun = _message("escapement.v1.NamedRun")
EnqueueResponse = _message("escapement.v1.EnqueueResponse")
RunRequest = _message("escapement.v1.RunRequest")
RunResponse = _message("escapement.v1.RunResponse")
FindRequest = _message("escapement.v1.FindRequest")
FindResponse = _message("escapement.v1.FindResponse")
WatchRequest = _message("escapement.v1.WatchRequest")
WatchResponse = _message("escapement.v1.WatchResponse")
ListRequest = _message("escapement.v1.ListRequest")
ListResponse = _message("escapement.v1.ListResponse")
CancelResponse = _message("escapement.v1.CancelResponse")
SignalRequest = _message("escapement.v1.SignalRequest")
ExtendedSignal = _message("escapement.v1.ExtendedSignal")
SignalResponse = _message("escapement.v1.SignalResponse")
UpdateResponse = _message("escapement.v1.UpdateResponse")
AwaitReplyRequest = _message("escapement.v1.AwaitReplyRequest")
AwaitReplyResponse = _message("escapement.v1.AwaitReplyResponse")
LogsRequest = _message("escapement.v1.LogsRequest")
LogsResponse = _message("escapement.v1.LogsResponse")
Fault = _message("escapement.v1.Fault")
ExistingRun = _message("escapement.v1.ExistingRun")
RescheduleRequest = _message("escapement.v1.RescheduleRequest")
RescheduleResponse = _message("escapement.v1.RescheduleResponse")
EditSchedulesRequest = _message("escapement.v1.EditSchedulesRequest")
ScheduleEdit = _message("escapement.v1.ScheduleEdit")
EditSchedulesResponse = _message("escapement.v1.EditSchedulesResponse")
ScheduleResult = _message("escapement.v1.ScheduleResult")
ReadSchedulesRequest = _message("escapement.v1.ReadSchedulesRequest")
ReadSchedulesResponse = _message("escapement.v1.ReadSchedulesResponse")
ScheduleInfo = _message("escapement.v1.ScheduleInfo")

_pool.AddSerializedFile(base64.b64decode(
    "CgxzdGF0dXMucHJvdG8SEWVzY2FwZW1lbnQucHl0aG9uIkMKBlN0YXR1cxI5CgdkZXRhaWxzGAMgAygL"
    "Mh8uZXNjYXBlbWVudC5weXRob24uU3RhdHVzRGV0YWlsUgdkZXRhaWxzIj8KDFN0YXR1c0RldGFpbBIZ"
    "Cgh0eXBlX3VybBgBIAEoCVIHdHlwZVVybBIUCgV2YWx1ZRgCIAEoDFIFdmFsdWViBnByb3RvMw=="
))
Status = _message("escapement.python.Status")
StatusDetail = _message("escapement.python.StatusDetail")
