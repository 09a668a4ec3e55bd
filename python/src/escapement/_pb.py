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
    "bnMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyKIBgoKQXNzaWdubWVudBIQCgNydW4YASABKAxSA3J1"
    "bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USEAoDZHVlGAMgASgDUgNkdWUSEgoEdGFzaxgEIAEoCVIEdGFz"
    "axIUCgVpbnB1dBgFIAEoDFIFaW5wdXQSGAoHYXR0ZW1wdBgGIAEoDVIHYXR0ZW1wdBIYCgd0aW1lb3V0"
    "GAcgASgDUgd0aW1lb3V0EhoKCHNjaGVkdWxlGAggASgJUghzY2hlZHVsZRIhCgxzY2hlZHVsZWRfYXQY"
    "CSABKANSC3NjaGVkdWxlZEF0EiAKC3RyYWNlcGFyZW50GAogASgJUgt0cmFjZXBhcmVudBIeCgpjaGVj"
    "a3BvaW50GAsgASgMUgpjaGVja3BvaW50EjcKBG1ldGEYDCADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2ln"
    "bm1lbnQuTWV0YUVudHJ5UgRtZXRhEjcKBHVzZXMYDSADKAsyIy5lc2NhcGVtZW50LnYxLkFzc2lnbm1l"
    "bnQuVXNlc0VudHJ5UgR1c2VzEicKD2lkZW1wb3RlbmN5X2tleRgOIAEoDFIOaWRlbXBvdGVuY3lLZXkS"
    "HAoJZXhjbHVzaXZlGA8gASgIUglleGNsdXNpdmUSIAoMYXRfbW9zdF9vbmNlGBAgASgIUgphdE1vc3RP"
    "bmNlEh0KCmlucHV0X2Zyb20YESABKAxSCWlucHV0RnJvbRIrChFoZWFydGJlYXRfdGltZW91dBgSIAEo"
    "A1IQaGVhcnRiZWF0VGltZW91dBIlCg5pbnB1dF9zY2hlZHVsZRgZIAEoCVINaW5wdXRTY2hlZHVsZRIh"
    "CgxzaGFyZWRfdHJhY2UYGiABKAhSC3NoYXJlZFRyYWNlGjcKCU1ldGFFbnRyeRIQCgNrZXkYASABKAlS"
    "A2tleRIUCgV2YWx1ZRgCIAEoCVIFdmFsdWU6AjgBGjcKCVVzZXNFbnRyeRIQCgNrZXkYASABKAlSA2tl"
    "eRIUCgV2YWx1ZRgCIAEoDVIFdmFsdWU6AjgBIjQKBkNhbmNlbBIqCgVlbmRlZBgBIAMoCzIULmVzY2Fw"
    "ZW1lbnQudjEuRW5kZWRSBWVuZGVkIpIBCgRQb25nEhIKBHNlbnQYASABKANSBHNlbnQSGwoJc2VudF93"
    "YWxsGAIgASgDUghzZW50V2FsbBIQCgNnb3QYAyABKANSA2dvdBIZCghnb3Rfd2FsbBgEIAEoA1IHZ290"
    "V2FsbBIOCgJhdBgFIAEoA1ICYXQSHAoJY29udGVzdGVkGDIgASgIUgljb250ZXN0ZWQiCQoHUmV0aXJl"
    "ZCIvCgVMZWFzZRIQCgNydW4YASABKAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2UipQEKBUVuZGVk"
    "EhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIqCgN3aHkYAyABKA4yGC5lc2Nh"
    "cGVtZW50LnYxLkVuZGVkLldoeVIDd2h5IkgKA1doeRILCgdVTktOT1dOEAASCAoETE9TVBABEgwKCENB"
    "TkNFTEVEEAISDQoJVElNRURfT1VUEAMSDQoJUFJFRU1QVEVEEAQi5AMKBlJlcG9ydBIQCgNydW4YASAB"
    "KAxSA3J1bhIUCgVmZW5jZRgCIAEoBFIFZmVuY2USNwoHb3V0Y29tZRgDIAEoDjIdLmVzY2FwZW1lbnQu"
    "djEuUmVwb3J0Lk91dGNvbWVSB291dGNvbWUSGAoHc3RhcnRlZBgEIAEoA1IHc3RhcnRlZBIaCghmaW5p"
    "c2hlZBgFIAEoA1IIZmluaXNoZWQSFgoGcmVzdWx0GAYgASgMUgZyZXN1bHQSFAoFZXJyb3IYByABKAlS"
    "BWVycm9yEhoKCHBhbmlja2VkGAggASgIUghwYW5pY2tlZBIUCgVkZWxheRgJIAEoA1IFZGVsYXkSLgoT"
    "aGVhcnRiZWF0X3RpbWVkX291dBgKIAEoCFIRaGVhcnRiZWF0VGltZWRPdXQisgEKB091dGNvbWUSCwoH"
    "VU5LTk9XThAAEg0KCVNVQ0NFRURFRBABEgoKBkZBSUxFRBACEg0KCVBFUk1BTkVOVBADEg8KC1JFVFJZ"
    "X0FGVEVSEAQSCwoHU05PT1pFRBAFEgwKCFJFTEVBU0VEEAYSDwoLSU5URVJSVVBURUQQBxIMCghDQU5D"
    "RUxFRBAJEg4KClVOUkVBREFCTEUQChIJCgVXQUlUUxALEgoKBk1JU0ZJVBANInQKDVJlcG9ydFJlcXVl"
    "c3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbhIvCgdyZXBvcnRzGAIgAygLMhUuZXNjYXBlbWVudC52"
    "MS5SZXBvcnRSB3JlcG9ydHMSGAoHcmVjb3JkcxgDIAEoDFIHcmVjb3JkcyIkCg5SZXBvcnRSZXNwb25z"
    "ZRISCgRsYXRlGAEgAygNUgRsYXRlImkKEUNoZWNrcG9pbnRSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARS"
    "B3Nlc3Npb24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKBGRhdGEYBCAB"
    "KAxSBGRhdGEiFAoSQ2hlY2twb2ludFJlc3BvbnNlIlkKClNheVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEo"
    "BFIHc2Vzc2lvbhIxCghzcGVlY2hlcxgCIAMoCzIVLmVzY2FwZW1lbnQudjEuU3BlZWNoUghzcGVlY2hl"
    "cyKNAQoGU3BlZWNoEhAKA3J1bhgBIAEoDFIDcnVuEhQKBWZlbmNlGAIgASgEUgVmZW5jZRIYCgdhdHRl"
    "bXB0GAMgASgNUgdhdHRlbXB0EhYKBm9mZnNldBgEIAEoA1IGb2Zmc2V0EikKBWxpbmVzGAUgAygLMhMu"
    "ZXNjYXBlbWVudC52MS5MaW5lUgVsaW5lcyJ0CgRMaW5lEhYKBm51bWJlchgBIAEoA1IGbnVtYmVyEhIK"
    "BHRpbWUYAiABKANSBHRpbWUSFgoGc291cmNlGAMgASgJUgZzb3VyY2USFAoFbGV2ZWwYBCABKBFSBWxl"
    "dmVsEhIKBHRleHQYBSABKAlSBHRleHQiDQoLU2F5UmVzcG9uc2UieQoLV2FpdFJlcXVlc3QSGAoHc2Vz"
    "c2lvbhgBIAEoBFIHc2Vzc2lvbhIQCgNydW4YAiABKAxSA3J1bhIUCgVmZW5jZRgDIAEoBFIFZmVuY2US"
    "FAoFcXVldWUYBCABKAlSBXF1ZXVlEhIKBGJhY2sYBSABKAhSBGJhY2siJAoMV2FpdFJlc3BvbnNlEhQK"
    "BWFnYWluGAEgASgIUgVhZ2FpbiLEAgoMU3RlcHNSZXF1ZXN0EhgKB3Nlc3Npb24YASABKARSB3Nlc3Np"
    "b24SEAoDcnVuGAIgASgMUgNydW4SFAoFZmVuY2UYAyABKARSBWZlbmNlEhIKA2FkZBgEIAEoDEgAUgNh"
    "ZGQSEgoDZ2V0GAUgASgMSABSA2dldBIWCgVhd2FpdBgGIAEoDEgAUgVhd2FpdBIYCgZjYW5jZWwYByAB"
    "KAxIAFIGY2FuY2VsEhQKBGxpdmUYCCABKA1IAFIEbGl2ZRIWCgVsZXZlbBgUIAEoCEgAUgVsZXZlbBIt"
    "ChFicm9hZGNhc3RfdGFyZ2V0cxgVIAEoCEgAUhBicm9hZGNhc3RUYXJnZXRzEh4KCWluaGVyaXRlZBgW"
    "IAEoCUgAUglpbmhlcml0ZWQSFAoEcGFnZRgXIAEoDEgAUgRwYWdlQgUKA2FzayL2AQoNU3RlcHNSZXNw"
    "b25zZRIWCgZyZWNvcmQYASABKAxSBnJlY29yZBIWCgZtaXNzZWQYAiABKAhSBm1pc3NlZBISCgRsaXZl"
    "GAMgAygMUgRsaXZlEhIKBGxhc3QYBCABKA1SBGxhc3QSFAoFbGV2ZWwYFCABKA1SBWxldmVsEisKEWJy"
    "b2FkY2FzdF90YXJnZXRzGBUgASgMUhBicm9hZGNhc3RUYXJnZXRzEhgKB3NldHRsZWQYFiADKAxSB3Nl"
    "dHRsZWQSHAoJdW5zZXR0bGVkGBcgAygMUgl1bnNldHRsZWQSEgoEbmV4dBgYIAEoDFIEbmV4dCIoCgxD"
    "bG9zZVJlcXVlc3QSGAoHc2Vzc2lvbhgBIAEoBFIHc2Vzc2lvbiIPCg1DbG9zZVJlc3BvbnNlIpoBCg5F"
    "bnF1ZXVlUmVxdWVzdBIUCgVjYWxscxgBIAEoDFIFY2FsbHMSIAoLdHJhY2VwYXJlbnQYAiABKAlSC3Ry"
    "YWNlcGFyZW50EisKBHJ1bnMYAyADKAsyFy5lc2NhcGVtZW50LnYxLk5hbWVkUnVuUgRydW5zEiMKDXRy"
    "YWNlX2NvbnRleHQYHiABKAlSDHRyYWNlQ29udGV4dCKcAQoITmFtZWRSdW4SDgoCaWQYASABKAxSAmlk"
    "EhIKBHRhc2sYAiABKAlSBHRhc2sSFAoFaW5wdXQYAyABKAxSBWlucHV0EhgKB29wdGlvbnMYBCABKAlS"
    "B29wdGlvbnMSFAoFZGVsYXkYBSABKANSBWRlbGF5Eg4KAmF0GAYgASgDUgJhdBIWCgZ1bmlxdWUYByAB"
    "KAlSBnVuaXF1ZSJdCg9FbnF1ZXVlUmVzcG9uc2USNgoIZXhpc3RpbmcYASADKAsyGi5lc2NhcGVtZW50"
    "LnYxLkV4aXN0aW5nUnVuUghleGlzdGluZxISCgRydW5zGAIgAygMUgRydW5zIlkKClJ1blJlcXVlc3QS"
    "EAoDcnVuGAEgASgMUgNydW4SFgoGd2FpdGVyGAIgASgMUgZ3YWl0ZXISIQoMd2FpdGVyX2ZlbmNlGAMg"
    "ASgEUgt3YWl0ZXJGZW5jZSIfCgtSdW5SZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJLCgtGaW5kUmVx"
    "dWVzdBISCgR0YXNrGAEgASgJUgR0YXNrEhAKA2tleRgCIAEoCVIDa2V5EhYKBnRlbmFudBgDIAEoCVIG"
    "dGVuYW50IiAKDEZpbmRSZXNwb25zZRIQCgNydW4YASABKAxSA3J1biJICgxXYXRjaFJlcXVlc3QSEAoD"
    "cnVuGAEgASgMUgNydW4SFAoFZmVuY2UYAiABKARSBWZlbmNlEhAKA3NlcRgDIAEoBFIDc2VxInoKDVdh"
    "dGNoUmVzcG9uc2USLwoEbmV4dBgBIAEoCzIbLmVzY2FwZW1lbnQudjEuV2F0Y2hSZXF1ZXN0UgRuZXh0"
    "EhwKCXB1Ymxpc2hlchgCIAEoDFIJcHVibGlzaGVyEhoKCGZpbmlzaGVkGAMgASgIUghmaW5pc2hlZCIl"
    "CgtMaXN0UmVxdWVzdBIWCgZmaWx0ZXIYASABKAxSBmZpbHRlciI2CgxMaXN0UmVzcG9uc2USEgoEcnVu"
    "cxgBIAMoDFIEcnVucxISCgRtb3JlGAIgASgIUgRtb3JlIhAKDkNhbmNlbFJlc3BvbnNlIoYBCg1TaWdu"
    "YWxSZXF1ZXN0EhAKA3J1bhgBIAEoDFIDcnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSFAoFdmFsdWUYAyAB"
    "KAxSBXZhbHVlEjkKCGV4dGVuZGVkGBQgASgLMh0uZXNjYXBlbWVudC52MS5FeHRlbmRlZFNpZ25hbFII"
    "ZXh0ZW5kZWQiZAoORXh0ZW5kZWRTaWduYWwSEgoEbmFtZRgBIAEoCVIEbmFtZRIQCgNrZXkYAiABKAlS"
    "A2tleRIUCgVzdGFydBgDIAEoDFIFc3RhcnQSFgoGc2VuZGVyGAQgASgMUgZzZW5kZXIiOAoOU2lnbmFs"
    "UmVzcG9uc2USEAoDcnVuGBQgASgMUgNydW4SFAoFYWdhaW4YFSABKAhSBWFnYWluIiIKDlVwZGF0ZVJl"
    "c3BvbnNlEhAKA3J1bhgBIAEoDFIDcnVuIksKEUF3YWl0UmVwbHlSZXF1ZXN0EhAKA3J1bhgBIAEoDFID"
    "cnVuEhIKBG5hbWUYAiABKAlSBG5hbWUSEAoDa2V5GAMgASgJUgNrZXkiKgoSQXdhaXRSZXBseVJlc3Bv"
    "bnNlEhQKBXJlcGx5GAEgASgMUgVyZXBseSJlCgtMb2dzUmVxdWVzdBIQCgNydW4YASABKAxSA3J1bhIY"
    "CgdhdHRlbXB0GAIgASgNUgdhdHRlbXB0EhIKBGxhc3QYAyABKA1SBGxhc3QSFgoGZm9sbG93GAQgASgI"
    "UgZmb2xsb3ciQQoMTG9nc1Jlc3BvbnNlEjEKCHNwZWVjaGVzGAEgAygLMhUuZXNjYXBlbWVudC52MS5T"
    "cGVlY2hSCHNwZWVjaGVzInQKBUZhdWx0EhIKBG5hbWUYASABKAlSBG5hbWUSEAoDa2V5GAIgASgJUgNr"
    "ZXkSEAoDcnVuGAMgASgMUgNydW4SEgoEd2hhdBgEIAEoCVIEd2hhdBIfCgtyZXRyeV9hZnRlchgFIAEo"
    "A1IKcmV0cnlBZnRlciJLCgtFeGlzdGluZ1J1bhISCgRjYWxsGAEgASgNUgRjYWxsEhAKA3J1bhgCIAEo"
    "DFIDcnVuEhYKBm1lcmdlZBgDIAEoCFIGbWVyZ2VkIi0KEVJlc2NoZWR1bGVSZXF1ZXN0EhgKB2NvbW1h"
    "bmQYASABKAxSB2NvbW1hbmQiFAoSUmVzY2hlZHVsZVJlc3BvbnNlImEKFEVkaXRTY2hlZHVsZXNSZXF1"
    "ZXN0EhYKBmFjdGlvbhgBIAEoCVIGYWN0aW9uEjEKBWVkaXRzGAIgAygLMhsuZXNjYXBlbWVudC52MS5T"
    "Y2hlZHVsZUVkaXRSBWVkaXRzIqQBCgxTY2hlZHVsZUVkaXQSDgoCaWQYASABKAlSAmlkEhYKBmZpZWxk"
    "cxgCIAEoDFIGZmllbGRzEhAKA3J1bhgDIAEoDFIDcnVuEjUKBnJlY29yZBgEIAEoCzIdLmVzY2FwZW1l"
    "bnQudjEuU2NoZWR1bGVSZWNvcmRSBnJlY29yZBIjCg16b25lX3Jlc29sdmVkGAUgASgIUgx6b25lUmVz"
    "b2x2ZWQiUAoVRWRpdFNjaGVkdWxlc1Jlc3BvbnNlEjcKB3Jlc3VsdHMYASADKAsyHS5lc2NhcGVtZW50"
    "LnYxLlNjaGVkdWxlUmVzdWx0UgdyZXN1bHRzIpoBCg5TY2hlZHVsZVJlc3VsdBIYCgdvdXRjb21lGAEg"
    "ASgJUgdvdXRjb21lEhIKBGNvZGUYAiABKA1SBGNvZGUSGAoHbWVzc2FnZRgDIAEoCVIHbWVzc2FnZRIq"
    "CgVmYXVsdBgEIAEoCzIULmVzY2FwZW1lbnQudjEuRmF1bHRSBWZhdWx0EhQKBWZpZWxkGAUgASgJUgVm"
    "aWVsZCKvAgoUUmVhZFNjaGVkdWxlc1JlcXVlc3QSDgoCaWQYASABKAlSAmlkEhgKB3RlbmFudHMYAiAD"
    "KAlSB3RlbmFudHMSFAoFdGFza3MYAyADKAlSBXRhc2tzEhYKBnF1ZXVlcxgEIAMoCVIGcXVldWVzEhYK"
    "BnByZWZpeBgFIAEoCVIGcHJlZml4EhIKBHRleHQYBiABKAlSBHRleHQSGwoJYnlfcGF1c2VkGAcgASgI"
    "UghieVBhdXNlZBIWCgZwYXVzZWQYCCABKAhSBnBhdXNlZBIYCgdmYWlsaW5nGAkgASgIUgdmYWlsaW5n"
    "EhQKBWFmdGVyGAogASgJUgVhZnRlchIUCgVsaW1pdBgLIAEoDVIFbGltaXQSGAoHcmVjb3JkcxgMIAEo"
    "CFIHcmVjb3JkcyJmChVSZWFkU2NoZWR1bGVzUmVzcG9uc2USOQoJc2NoZWR1bGVzGAEgAygLMhsuZXNj"
    "YXBlbWVudC52MS5TY2hlZHVsZUluZm9SCXNjaGVkdWxlcxISCgRtb3JlGAIgASgIUgRtb3JlIvoBCgxT"
    "Y2hlZHVsZUluZm8SDgoCaWQYASABKAlSAmlkEhgKB3ZlcnNpb24YAiABKARSB3ZlcnNpb24SEgoEdGFz"
    "axgDIAEoCVIEdGFzaxIUCgVxdWV1ZRgEIAEoCVIFcXVldWUSFgoGdGVuYW50GAUgASgJUgZ0ZW5hbnQS"
    "FgoGcGF1c2VkGAYgASgIUgZwYXVzZWQSGgoIZGVjbGFyZWQYByABKAhSCGRlY2xhcmVkEhIKBG5leHQY"
    "CCABKANSBG5leHQSHgoKZGVmaW5pdGlvbhgJIAEoDFIKZGVmaW5pdGlvbhIWCgZyZWNvcmQYCiABKAxS"
    "BnJlY29yZDKtBAoHV29ya2VycxI/CgRPcGVuEhouZXNjYXBlbWVudC52MS5PcGVuUmVxdWVzdBobLmVz"
    "Y2FwZW1lbnQudjEuT3BlblJlc3BvbnNlEkAKBFdvcmsSGS5lc2NhcGVtZW50LnYxLkZyb21Xb3JrZXIa"
    "GS5lc2NhcGVtZW50LnYxLkZyb21MZWFkZXIoATABEkUKBlJlcG9ydBIcLmVzY2FwZW1lbnQudjEuUmVw"
    "b3J0UmVxdWVzdBodLmVzY2FwZW1lbnQudjEuUmVwb3J0UmVzcG9uc2USUQoKQ2hlY2twb2ludBIgLmVz"
    "Y2FwZW1lbnQudjEuQ2hlY2twb2ludFJlcXVlc3QaIS5lc2NhcGVtZW50LnYxLkNoZWNrcG9pbnRSZXNw"
    "b25zZRI8CgNTYXkSGS5lc2NhcGVtZW50LnYxLlNheVJlcXVlc3QaGi5lc2NhcGVtZW50LnYxLlNheVJl"
    "c3BvbnNlEj8KBFdhaXQSGi5lc2NhcGVtZW50LnYxLldhaXRSZXF1ZXN0GhsuZXNjYXBlbWVudC52MS5X"
    "YWl0UmVzcG9uc2USQgoFU3RlcHMSGy5lc2NhcGVtZW50LnYxLlN0ZXBzUmVxdWVzdBocLmVzY2FwZW1l"
    "bnQudjEuU3RlcHNSZXNwb25zZRJCCgVDbG9zZRIbLmVzY2FwZW1lbnQudjEuQ2xvc2VSZXF1ZXN0Ghwu"
    "ZXNjYXBlbWVudC52MS5DbG9zZVJlc3BvbnNlMq4BCgxEZWNsYXJhdGlvbnMSVAoLU2V0RGVmYXVsdHMS"
    "IS5lc2NhcGVtZW50LnYxLlNldERlZmF1bHRzUmVxdWVzdBoiLmVzY2FwZW1lbnQudjEuU2V0RGVmYXVs"
    "dHNSZXNwb25zZRJICgdEZWNsYXJlEh0uZXNjYXBlbWVudC52MS5EZWNsYXJlUmVxdWVzdBoeLmVzY2Fw"
    "ZW1lbnQudjEuRGVjbGFyZVJlc3BvbnNlMt0DCgRSdW5zEkgKB0VucXVldWUSHS5lc2NhcGVtZW50LnYx"
    "LkVucXVldWVSZXF1ZXN0Gh4uZXNjYXBlbWVudC52MS5FbnF1ZXVlUmVzcG9uc2USPAoDR2V0EhkuZXNj"
    "YXBlbWVudC52MS5SdW5SZXF1ZXN0GhouZXNjYXBlbWVudC52MS5SdW5SZXNwb25zZRI+CgVBd2FpdBIZ"
    "LmVzY2FwZW1lbnQudjEuUnVuUmVxdWVzdBoaLmVzY2FwZW1lbnQudjEuUnVuUmVzcG9uc2USPwoETGlz"
    "dBIaLmVzY2FwZW1lbnQudjEuTGlzdFJlcXVlc3QaGy5lc2NhcGVtZW50LnYxLkxpc3RSZXNwb25zZRJC"
    "CgZDYW5jZWwSGS5lc2NhcGVtZW50LnYxLlJ1blJlcXVlc3QaHS5lc2NhcGVtZW50LnYxLkNhbmNlbFJl"
    "c3BvbnNlEkUKBlNpZ25hbBIcLmVzY2FwZW1lbnQudjEuU2lnbmFsUmVxdWVzdBodLmVzY2FwZW1lbnQu"
    "djEuU2lnbmFsUmVzcG9uc2USQQoETG9ncxIaLmVzY2FwZW1lbnQudjEuTG9nc1JlcXVlc3QaGy5lc2Nh"
    "cGVtZW50LnYxLkxvZ3NSZXNwb25zZTABMsMBCglTY2hlZHVsZXMSWgoNRWRpdFNjaGVkdWxlcxIjLmVz"
    "Y2FwZW1lbnQudjEuRWRpdFNjaGVkdWxlc1JlcXVlc3QaJC5lc2NhcGVtZW50LnYxLkVkaXRTY2hlZHVs"
    "ZXNSZXNwb25zZRJaCg1SZWFkU2NoZWR1bGVzEiMuZXNjYXBlbWVudC52MS5SZWFkU2NoZWR1bGVzUmVx"
    "dWVzdBokLmVzY2FwZW1lbnQudjEuUmVhZFNjaGVkdWxlc1Jlc3BvbnNlMl8KClJ1blVwZGF0ZXMSUQoK"
    "UmVzY2hlZHVsZRIgLmVzY2FwZW1lbnQudjEuUmVzY2hlZHVsZVJlcXVlc3QaIS5lc2NhcGVtZW50LnYx"
    "LlJlc2NoZWR1bGVSZXNwb25zZTKyAQoHU3RyZWFtcxJUCgtBcHBlbmRJdGVtcxIhLmVzY2FwZW1lbnQu"
    "djEuQXBwZW5kSXRlbXNSZXF1ZXN0GiIuZXNjYXBlbWVudC52MS5BcHBlbmRJdGVtc1Jlc3BvbnNlElEK"
    "ClJlYWRTdHJlYW0SIC5lc2NhcGVtZW50LnYxLlJlYWRTdHJlYW1SZXF1ZXN0GiEuZXNjYXBlbWVudC52"
    "MS5SZWFkU3RyZWFtUmVzcG9uc2UykAEKCVJ1bkxvb2t1cBI/CgRGaW5kEhouZXNjYXBlbWVudC52MS5G"
    "aW5kUmVxdWVzdBobLmVzY2FwZW1lbnQudjEuRmluZFJlc3BvbnNlEkIKBVdhdGNoEhsuZXNjYXBlbWVu"
    "dC52MS5XYXRjaFJlcXVlc3QaHC5lc2NhcGVtZW50LnYxLldhdGNoUmVzcG9uc2UyqwEKD1dvcmtmbG93"
    "VXBkYXRlcxJFCgZVcGRhdGUSHC5lc2NhcGVtZW50LnYxLlNpZ25hbFJlcXVlc3QaHS5lc2NhcGVtZW50"
    "LnYxLlVwZGF0ZVJlc3BvbnNlElEKCkF3YWl0UmVwbHkSIC5lc2NhcGVtZW50LnYxLkF3YWl0UmVwbHlS"
    "ZXF1ZXN0GiEuZXNjYXBlbWVudC52MS5Bd2FpdFJlcGx5UmVzcG9uc2UyoQEKBVNpdGVzEksKCE9wZW5T"
    "aXRlEh4uZXNjYXBlbWVudC52MS5PcGVuU2l0ZVJlcXVlc3QaHy5lc2NhcGVtZW50LnYxLk9wZW5TaXRl"
    "UmVzcG9uc2USSwoIU3luY1NpdGUSHi5lc2NhcGVtZW50LnYxLlN5bmNTaXRlUmVxdWVzdBofLmVzY2Fw"
    "ZW1lbnQudjEuU3luY1NpdGVSZXNwb25zZTJcCgpTaXRlQ2xhaW1zEk4KCUNsYWltUnVucxIfLmVzY2Fw"
    "ZW1lbnQudjEuQ2xhaW1SdW5zUmVxdWVzdBogLmVzY2FwZW1lbnQudjEuQ2xhaW1SdW5zUmVzcG9uc2Uy"
    "WAoJU2l0ZUNhbGxzEksKCEV4Y2hhbmdlEh4uZXNjYXBlbWVudC52MS5FeGNoYW5nZVJlcXVlc3QaHy5l"
    "c2NhcGVtZW50LnYxLkV4Y2hhbmdlUmVzcG9uc2VCO1o5Z2l0aHViLmNvbS9lc2NhcGVtZW50LWdvL3Nj"
    "aGVkdWxlci93b3JrZXIvcmVtb3RlL3JlbW90ZXBiYgZwcm90bzM="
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
